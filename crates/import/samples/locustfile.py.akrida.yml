# Made by 'akrida import' from locustfile.py (a locustfile).
# line 74: not translated: self.client.get(next_url())
# line 73: the task anything is left out: nothing of it could be translated
# line 71: the class Computed is left out: none of its tasks could be translated
# line 77: the shape Stages is not translated: write stages of `load.users`
# line 13: not translated: def on_test_start(environment, **kwargs):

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
        extract:
          token: $.token
    tasks:
      browse:
        weight: 5
        steps:
          - repeat: 3
            steps:
              - get: "/products/{{ (loop_index + 1) }}"
                name: /products/[id]
                headers:
                  Authorization: "Bearer {{ token }}"
              - wait: 0.5s
      # line 58: not translated: if random.random() < 0.1:
      search:
        tags:
          - search
          - slow
        steps:
          - set:
              word: "{{ random_choice([\"red\", \"blue\"]) }}"
          - get: "/search?q={{ word }}"
            name: /search
            timeout: 5s
      Checkout:
        weight: 1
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
                check:
                  status:
                    - 2xx
                    - 3xx
                    - 402
              # line 27: not translated: if "declined" in response.text:; see `check`
              - interrupt: true
  Poller:
    fixed_count: 1
    wait_time: pacing 10s
    tasks:
      status:
        steps:
          - get: /status
