use super::*;

#[test]
fn schemas_that_refer_to_many_others_are_cut_short_with_a_note() {
    let reference = |schema: usize| format!("{{ $ref: '#/components/schemas/S{schema}' }}");
    let schemas = (0..20).map(|schema| {
        let others = (1..=4).map(|next| format!(", p{next}: {}", reference((schema + next) % 20)));
        format!("    S{schema}: {{ properties: {{ name: {{ type: string }}{} }} }}\n", others.collect::<String>())
    });
    let text = format!(
        "openapi: 3.1.0\nservers: [{{ url: https://api.example }}]\npaths:\n  /:\n    post:\n      requestBody:\n        \
         content: {{ application/json: {{ schema: {} }} }}\ncomponents:\n  schemas:\n{}",
        reference(0),
        schemas.collect::<String>()
    );
    let notes = imported("api.yml", &text, &ImportOptions::default()).notes;
    let cut = notes.iter().filter(|note| note.message.contains("cut short after 1000 schemas"));
    assert_eq!(cut.count(), 1, "{notes:?}");
}

#[test]
fn a_file_of_a_described_form_is_sent_as_one() {
    let text = "
openapi: 3.0.0
servers: [{ url: http://a.test }]
paths:
  /:
    post:
      requestBody:
        content:
          multipart/form-data:
            schema:
              properties: { photo: { type: string, format: binary }, title: { type: string } }
";
    let made = imported("api.yml", text, &ImportOptions::default()).scenario;
    assert!(made.contains("file_name: photo") && made.contains("title: text"), "{made}");
}

#[test]
fn the_path_of_a_server_is_in_front_of_all_paths() {
    let text = "openapi: 3.0.0\nservers: [{ url: /api/v3/ }]\npaths: { /pets: { get: {} } }";
    let made = imported("api.yml", text, &ImportOptions::default());
    assert!(made.scenario.contains("get: /api/v3/pets") && !made.scenario.contains("host:"), "{}", made.scenario);
    assert!(made.notes[0].message.contains("-H names the server"), "{:?}", made.notes);
}

#[test]
fn a_description_of_swagger_2_is_as_good_as_one_of_openapi_3() {
    let text = r#"
swagger: "2.0"
host: shop.test
basePath: /v2
schemes: [wss, http]
consumes: [application/xml, application/json]
securityDefinitions: { login: { type: basic }, key: { type: apiKey, in: header, name: X-Key } }
security: [ { login: [] } ]
parameters: { Size: { name: size, in: query, type: integer, required: true, default: 20 } }
definitions: { Pet: { type: object, properties: { name: { type: string, example: Rex } } } }
paths:
  /pets/{id}:
    parameters: [ { name: id, in: path, type: integer, required: true } ]
    get: { operationId: list, security: [ { key: [] } ], parameters: [ { $ref: '#/parameters/Size' } ] }
    put: { operationId: change, parameters: [ { name: pet, in: body, schema: { $ref: '#/definitions/Pet' } } ] }
  /photos:
    post:
      operationId: send
      parameters: [ { name: photo, in: formData, type: file }, { name: title, in: formData, type: string, default: x } ]
  /login:
    post: { operationId: enter, parameters: [ { name: user, in: formData, type: string, enum: [ann] } ] }
"#;
    let made = imported("swagger.yml", text, &ImportOptions::default()).scenario;
    for line in [
        "host: http://shop.test/v2",
        "get: /pets/1",
        "size: \"20\"",
        "X-Key: \"{{ key }}\"",
        "username: \"{{ username }}\"",
        "name: Rex",
        "file_name: photo",
        "title: x",
        "user: ann",
    ] {
        assert!(made.contains(line), "{line} is missing in\n{made}");
    }
}
