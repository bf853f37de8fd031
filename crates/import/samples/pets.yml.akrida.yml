# Made by 'akrida import' from pets.yml (an OpenAPI description).
# line 1: 3 of 5 operations change data, 1 of them by DELETE; they have the tag `writes`, so --exclude-tags writes runs only the others
# line 9: the first server is taken, -H names another
# line 6: the server's URL has a path: give it to -H too, which replaces the whole URL

host: https://eu.pets.example/v2
variables:
  # The description asks for it: put a value here.
  key: ""
  # The description asks for it: put a value here.
  token: ""
users:
  Visitor:
    wait_time: 1s..5s
    tasks:
      # line 18: the credential `token` is empty: give it a value under `variables`
      listPets:
        tags:
          - pets
        steps:
          - get: /pets
            query: { status: available, limit: "20" }
            auth:
              bearer: "{{ token }}"
            redirects: false
            check: { status: [ 2xx, 304 ] }
      # line 26: no example, so values are made up for: born, tags
      addPet:
        tags:
          - pets
          - writes
        steps:
          - post: /pets
            query: { limit: "20" }
            auth:
              bearer: "{{ token }}"
            redirects: false
            json:
              name: Rex
              born: 2026-01-01
              tags:
                - text
            check: { status: [ 2xx, 304 ] }
      # line 39: no example, so values are made up for: petId
      "GET /pets/{petId}":
        steps:
          - get: /pets/1
            name: "/pets/{petId}"
            auth:
              bearer: "{{ token }}"
            redirects: false
            check: { status: [ 2xx, 304 ] }
      # line 42: no example, so values are made up for: petId
      # line 42: the credential `key` is empty: give it a value under `variables`
      removePet:
        tags:
          - writes
        steps:
          - delete: /pets/1
            name: "/pets/{petId}"
            headers: { X-Reason: sold out, X-Api-Key: "{{ key }}" }
            redirects: false
            check: { status: [ 2xx, 304 ] }
      # line 57: cannot resolve "bodies.yml#/Photo": other files are not read here; what needs it is left out
      addPhoto:
        tags:
          - writes
        steps:
          - post: /pets/12/photo
            name: "/pets/{petId}/photo"
            redirects: false
            check: { status: [ 2xx, 304 ] }
