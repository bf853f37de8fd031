# A message that differs each time and a check of the reply, as benches/peers/k6-grpc.js has them with BENCH_CHECKED.
thresholds: [ { expr: failures == 0, abort: true, after: 0s } ]
users:
  Caller:
    wait_time: 0s
    tasks:
      add:
        - grpc: shop.Cart/Add
          proto: ../scenarios/shop.proto
          message: { id: "{{ random_int(1, 1000) }}", quantity: 2 }
          check: { json: { $.totalCents: 107 } }
