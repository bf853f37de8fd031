openapi: 3.0.3
info:
  title: Pets
  version: 1.0.0
servers:
  - url: https://{region}.pets.example/v2
    variables:
      region: { default: eu, enum: [eu, us] }
  - url: http://localhost:8080
security:
  - token: []
tags:
  - name: pets
paths:
  /pets:
    parameters:
      - $ref: '#/components/parameters/Limit'
    get:
      operationId: listPets
      tags: [pets]
      parameters:
        - { name: status, in: query, required: true, schema: { type: string, enum: [available, sold] } }
        - { name: color, in: query, schema: { type: string } }
      responses:
        200: { description: the pets }
    post:
      operationId: addPet
      tags: [pets]
      requestBody:
        required: true
        content:
          application/xml: { schema: { $ref: '#/components/schemas/Pet' } }
          application/json: { schema: { $ref: '#/components/schemas/Pet' } }
      responses:
        '201': { description: added }
  /pets/{petId}:
    parameters:
      - { name: petId, in: path, required: true, schema: { type: integer, format: int64 } }
    get:
      responses:
        200: { description: the pet }
    delete:
      operationId: removePet
      security:
        - key: []
      parameters:
        - { name: X-Reason, in: header, required: true, example: sold out, schema: { type: string } }
      responses:
        204: { description: gone }
  /pets/{petId}/photo:
    post:
      operationId: addPhoto
      security: []
      parameters:
        - { name: petId, in: path, required: true, schema: { type: integer }, example: 12 }
      requestBody:
        $ref: 'bodies.yml#/Photo'
      responses:
        200: { description: added }
components:
  parameters:
    Limit: { name: limit, in: query, schema: { type: integer, default: 20 } }
  securitySchemes:
    token: { type: http, scheme: bearer }
    key: { type: apiKey, in: header, name: X-Api-Key }
  schemas:
    Named:
      type: object
      properties:
        name: { type: string, example: Rex }
    Pet:
      allOf:
        - $ref: '#/components/schemas/Named'
        - type: object
          properties:
            id: { type: integer, readOnly: true }
            born: { type: string, format: date }
            tags: { type: array, items: { type: string } }
            parent: { $ref: '#/components/schemas/Pet' }
