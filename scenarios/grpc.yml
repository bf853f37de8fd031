# gRPC calls of all four kinds. The target serves shop.proto on its HTTP port, with server reflection.

host: http://127.0.0.1:8000

users:
  Buyer:
    wait_time: 200ms..500ms
    tasks:
      add:
        - grpc: shop.Cart/Add
          proto: shop.proto
          metadata: { x-user: "{{ user.index }}" }
          timeout: 5s                 # the deadline
          message: { id: "{{ random_int(1, 50) }}", quantity: 2 }
          check: { json: { $.items: 2 } }
          extract: { total: $.totalCents }
        - grpc: shop.Cart/Add         # without `proto`, the server is asked by reflection
          name: unknown product
          message: { id: 0 }
          check: { status: NOT_FOUND }
      fill:
        - grpc: shop.Cart/AddAll      # a client stream
          proto: shop.proto
          message: { id: "{{ loop_index + 1 }}", quantity: 1 }
          rounds: 3
          interval: 20ms
          check: { json: { $.totalCents: 306 } }
      watch:
        - grpc: shop.Cart/Watch       # a server stream: checks see the list of replies
          proto: shop.proto
          message: { id: 7, interval_ms: 20 }
          max_replies: 5
          check: { json: { "$[4].priceCents": 107 } }
      quote:
        - grpc: shop.Cart/Quote       # both at once
          proto: shop.proto
          messages: [ { id: 1 }, { id: 2 } ]
          check: { json: { "$[*].priceCents": [101, 102] } }
