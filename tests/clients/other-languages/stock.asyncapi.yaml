# An import makes a root that is only a reference, and one schema for several messages.
asyncapi: 3.0.0
info: {title: Stock, version: "1"}
channels:
  shop.stock:
    messages:
      stock:
        payload: {schemaFormat: application/schema+json;version=draft-07, schema: {$ref: "#/components/schemas/Stock"}}
  shop.movements:
    messages:
      moved: {payload: {$ref: "#/components/schemas/Moved"}}
      counted: {payload: {$ref: "#/components/schemas/Counted"}}
components:
  schemas:
    Stock: {type: object, properties: {shelf: {$ref: "#/components/schemas/Shelf"}}}
    Shelf: {type: object, properties: {above: {$ref: "#/components/schemas/Shelf"}}}
    Moved: {type: object, required: [kind], properties: {kind: {const: moved}, to: {$ref: "#/components/schemas/Shelf"}}}
    Counted: {type: object, required: [kind], properties: {kind: {const: counted}}}
