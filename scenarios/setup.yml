# One token and one fixture for all users. The token is renewed while they run, and the fixture is removed after them.

host: http://127.0.0.1:8000

setup:
  steps:
    - { post: /token, extract: { token: $.access_token } }
    - { post: /fixtures, extract: { fixture: $.id } }
  refresh:
    every: 5m
    steps:
      - { post: /token, extract: { token: $.access_token } }

teardown:
  - delete: /fixtures

users:
  Client:
    wait_time: 200ms
    auth: { bearer: "{{ token }}" }
    tasks:
      account: GET /account
      fixture: GET /fixtures/{{ fixture }}
