# A load for each class: iterations, arrivals and users, together and one after another.
#
#   akrida -f scenarios/loads.yml --headless
#
# It ends by itself when the last load has.

host: http://127.0.0.1:8000

users:
  Importer:                       # exactly 100 uploads, shared by five users
    load: { iterations: 100, users: 5 }
    tasks:
      upload: [ { post: /echo, json: { id: "{{ uuid() }}" } } ]

  Browser:                        # begins when the import is over
    load: { arrival_rate: 50/s, for: 20s, start_after: Importer }
    tasks:
      home: GET /

  Auditor:                        # two users, three passes each, beside the browsers
    load: { users: 2, iterations_per_user: 3, start_after: 10s }
    sequential: true
    wait_time: 500ms
    tasks:
      list: GET /json
      home: GET /
