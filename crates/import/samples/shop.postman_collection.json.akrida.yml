# Made by 'akrida import' from shop.postman_collection.json (a Postman collection).

host: https://api.shop.example/v1
variables:
  # line 59: the secret `password` is left out: set IMPORT_PASSWORD, or use --with-secrets
  password: "${IMPORT_PASSWORD:-}"
  token: ""
  customer_id: "42"
  # line 38: the secret `apiKey` is left out: set IMPORT_APIKEY, or use --with-secrets
  apiKey: "${IMPORT_APIKEY:-}"
  # line 179: `currency` has no value: give it one in the scenario, or import with --environment FILE
  currency: "{{ '{{' }}currency}}"
users:
  Visitor:
    wait_time: 1s..5s
    order: sequential
    tasks:
      Log in:
        steps:
          - post: /login
            name: Log in
            headers: { X-Client: postman }
            json:
              user: ann
              password: "{{ password }}"
              at: "{{ (now() // 1000) | string }}"
            extract: { token: $.token }
      Orders:
        steps:
          - get: "/customers/{{ customer_id }}/orders?page=1"
            name: List
            auth:
              bearer: "{{ token }}"
          - group: Invoices
            steps:
              # line 155: the content of the file "invoice 1.pdf" is left out: write `file: NAME`
              - post: /invoices
                name: Upload
                headers: { X-Api-Key: "{{ apiKey }}" }
                auth:
                  bearer: "{{ token }}"
                multipart:
                  kind: pdf
                  file:
                    content: ""
                    file_name: invoice 1.pdf
          - post: /orders
            name: Order
            headers: { Content-Type: application/json }
            auth:
              bearer: "{{ token }}"
            body: "{\"amount\": {{ random_int(0, 1000) }}, \"currency\": \"{{ currency }}\"}"
