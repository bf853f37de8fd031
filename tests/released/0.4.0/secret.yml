# Sends one request, and only if the variable has the value that it was saved with.
load: { iterations: 1 }
variables: { token: "${API_TOKEN}" }

users:
  Visitor:
    tasks:
      visit:
        - if: token | sha256 == "ee3ab44553482bbd7aac77f0a88845e65f1db557c087bb31430aae041de31900"
          then: [ get: / ]
