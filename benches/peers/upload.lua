-- Lets wrk post the file that BENCH_BODY names.
wrk.method = "POST"
wrk.body = io.open(os.getenv("BENCH_BODY"), "rb"):read("*a")
