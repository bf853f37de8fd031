# Made by 'akrida import' from shop.postman_collection.json (a Postman collection).

host: https://api.shop.example/v1
variables:
  # A response gives it its value.
  token: ""
  # It was left out of this file: --with-secrets copies it.
  password: ""
  # The collection does not say its value: it is perhaps one of an environment.
  currency: ""
  baseUrl: https://api.shop.example/v1/
  customer_id: "42"
  # It was left out of this file: --with-secrets copies it.
  apiKey: ""
users:
  Visitor:
    wait_time: 1s..5s
    order: sequential
    tasks:
      Log in:
        steps:
          # line 75: the value of `password` is left out: --with-secrets copies it
          - post: /login
            name: Log in
            headers:
              X-Client: postman
            json:
              user: ann
              password: "{{ password }}"
              at: "{{ (now() // 1000) | string }}"
            extract:
              token: $.token
      Orders:
        steps:
          - get: "/customers/{{ customer_id }}/orders"
            name: List
            query:
              page: "1"
            auth:
              bearer: "{{ token }}"
          - group: Invoices
            steps:
              # line 155: the content of the file "C:\\Users\\ann\\invoice 1.pdf" is left out
              - post: /invoices
                name: Upload
                headers:
                  X-Api-Key: "{{ apiKey }}"
                auth:
                  bearer: "{{ token }}"
                multipart:
                  kind: pdf
                  file:
                    content: ""
                    file_name: invoice 1.pdf
          - post: /orders
            name: Order
            headers:
              Content-Type: application/json
            auth:
              bearer: "{{ token }}"
            body: "{\"amount\": {{ random_int(0, 1000) }}, \"currency\": \"{{ currency }}\"}"
