# Made by 'akrida import' from locustfile.py (a locustfile).
# line 71: the class Computed is left out: it has no task with a request that could be translated
# line 73: the task anything is left out, so the others run more often: it has no translated request
# line 74: not translated: self.client.get(next_url()) (because of next_url())
# line 77: the class Stages is not translated: write its stages under `load.users`

users:
  Visitor:
    weight: 3
    host: http://shop.example
    wait_time: 1s..2.5s
    on_start:
      - post: /login
        form:
          user: ann
          password: secret
        extract: { token: $.token }
    tasks:
      Checkout:
        iterations: forever
        order: sequential
        tasks:
          cart:
            steps:
              - post: /api/v1/cart
                json:
                  product: "{{ random_choice([1, 2, 3]) }}"
                  count: 1
          pay:
            steps:
              - post: /api/v1/pay
                form:
                  card: test
                check: { status: [ 100..399, 402 ], body: { not_contains: [ declined ] } }
              - interrupt: true
      browse:
        weight: 5
        steps:
          - repeat: 3
            steps:
              - set:
                  number: "{{ loop_index + 1 }}"
              - get: "/products/{{ number }}"
                name: /products/[id]
                headers: { Authorization: "Bearer {{ token }}" }
              - wait: 0.5s
      search:
        tags:
          - search
          - slow
        steps:
          - set:
              word: "{{ random_choice([\"red\", \"blue\"]) }}"
          - get: "/search?q={{ word | safe }}"
            name: /search
            timeout: 5s
          - if: "(random_int(0, 999999999) / 1000000000) < 0.1"
            then:
              - get: /help
  Poller:
    fixed_count: 1
    wait_time: pacing 10s
    tasks:
      status:
        steps:
          - get: /status
