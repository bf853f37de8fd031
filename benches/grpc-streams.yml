# Users that hold a gRPC stream open, with a reply every five seconds, to see what one of them takes in memory.
users:
  Watcher:
    tasks:
      watch:
        - grpc: shop.Cart/Watch
          proto: ../scenarios/shop.proto
          message: { id: 7, interval_ms: 5000 }
          for: 10m
