"""Has a locustfile see a Locust without workers, where one process has all users of a run."""


def be_without_workers():
    """To Locust, this process is a worker. Code that asks which runner there is, or sends messages to others, finds what there
    is on one machine. Call it before the locustfile is loaded; Locust itself has its runners by then."""
    import logging

    from locust import runners

    worker, local = runners.WorkerRunner, runners.LocalRunner
    runners.WorkerRunner, runners.LocalRunner = local, worker
    worker.send_message = local.send_message
    worker.worker_count = 1
    # Akrida prints the tables.
    logging.getLogger("locust.stats_logger").addFilter(lambda record: False)


def know_whole_run(environment):
    """A worker learns of its users little by little, forgets exceptions once it has told its master, and cannot tell the
    percentiles of the last seconds."""
    import traceback

    environment.stats.use_response_times_cache = True
    environment.stats.clear_all()

    def begin(environment, **_):
        environment.runner.target_user_count = environment.parsed_options.num_users

    def note(exception, tb, **_):
        environment.runner.log_exception("local", str(exception), "".join(traceback.format_tb(tb)))

    # Before those of the locustfile, which is loaded.
    environment.events.test_start._handlers.insert(0, begin)
    environment.events.user_error.add_listener(note)


