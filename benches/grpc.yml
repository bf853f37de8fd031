# One unary call after another, as benches/peers/k6-grpc.js makes them.
thresholds: [ { expr: failures == 0, abort: true, after: 0s } ]
users:
  Caller:
    wait_time: 0s
    tasks:
      add:
        - grpc: shop.Cart/Add
          proto: ../scenarios/shop.proto
          message: { id: 7, quantity: 2 }
