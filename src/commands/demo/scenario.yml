users:
  Visitor:
    weight: 3
    wait_time: 50ms..250ms
    tasks:
      home:
        weight: 3
        steps:
          - get: /
      product:
        weight: 2
        steps:
          - get: /products/{{ random_int(1, 100) }}
            name: /products/[id]
            check: { json: { "$.name": { exists: true } } }
  Buyer:
    wait_time: 100ms..400ms
    on_start:
      - post: /login
        form: { username: "buyer-{{ user.index }}", password: secret }
        extract: { token: "$.token" }
    tasks:
      buy:
        steps:
          - group: buy
            steps:
              - get: /account
                auth: { bearer: "{{ token }}" }
              - post: /cart
                json: { product: "{{ random_int(1, 100) }}", quantity: 1 }
                check: { status: 201 }
