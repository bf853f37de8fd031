# Made by 'akrida import' from shop.har (an HTTP archive (HAR)).
# line 105: 2 requests, this is the first, left out: images, styles, scripts and fonts (--with-static takes them)
# line 280: a request left out: another host, https://metrics.example (--include-host metrics.example takes it)
# line 481: a request left out: redirects are followed by themselves
# line 672: a request left out: a browser asks before it sends to another host (CORS), this is no browser
# line 947: a request left out: a WebSocket; write a `websocket` step for it
# line 47: `cookie` left out (5 times): users keep the cookies that they get; --with-secrets copies it

host: https://shop.example
variables:
  # It was left out of this file: --with-secrets copies it.
  password: ""
users:
  Visitor:
    wait_time: 1s..5s
    headers:
      accept-language: en-GB,en;q=0.9
      user-agent: Mozilla/5.0 (X11; Linux x86_64) Chrome/131.0.0.0
    tasks:
      recorded:
        steps:
          - get: /
            extract:
              csrf:
                regex: "input name=csrf value=\"([^\"'<>&\\s]+)"
          - wait: 3.6s
          - post: /login
            form:
              user: ann
              password: "{{ password }}"
              csrf: "{{ csrf }}"
            extract:
              token: $.token
          - get: /api/products
            headers:
              authorization: "Bearer {{ token }}"
              accept: application/json
            query:
              q: red shoes
              size:
                - "42"
                - "43"
          - wait: 3.7s
          - post: /api/cart
            headers:
              accept: application/json
            json:
              product: 7
              note: "{{ '{{' }}gift}}"
              options:
                - 1
                - a
            extract:
              id: $.id
          - get: "/api/cart/{{ id }}"
            headers:
              accept: application/json
            check:
              status: 404
