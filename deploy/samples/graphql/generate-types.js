// Writes types.d.ts from the cluster's AsyncAPI document, with the AsyncAPI project's Modelina.
import { writeFile } from "node:fs/promises";
import { TypeScriptGenerator } from "@asyncapi/modelina";

const response = await fetch(`${process.env.WRIT_SERVER}/v1/asyncapi.json?team=cafe`, {
  headers: { Authorization: `Bearer ${process.env.WRIT_TOKEN}` },
});
if (!response.ok) throw new Error(await response.text());
const document = await response.json();
// Modelina 5 names a type by its $id, and ignores `required` in a schema that is wrapped with its schemaFormat.
for (const channel of Object.values(document.channels)) {
  for (const message of Object.values(channel.messages)) {
    message.payload = { ...message.payload.schema, $id: message.payload.schema.title };
  }
}
const models = await new TypeScriptGenerator({ modelType: "interface" }).generate(document);
await writeFile("types.d.ts", models.map((model) => `export ${model.result}\n`).join("\n"));
console.log(`types.d.ts: ${models.map((model) => model.modelName).join(", ")}`);
