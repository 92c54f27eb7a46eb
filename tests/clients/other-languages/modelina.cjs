// node modelina.cjs FILE: prints the names of the models that Modelina makes from an AsyncAPI document.
const fs = require('node:fs');
const {createRequire} = require('node:module');

const {TypeScriptGenerator} = createRequire(process.cwd() + '/')('@asyncapi/modelina');
new TypeScriptGenerator().generate(JSON.parse(fs.readFileSync(process.argv[2], 'utf8'))).then(
  models => console.log(models.map(model => model.modelName).join(' ')),
  error => {
    console.error(error.message, JSON.stringify(error.diagnostics));
    process.exit(1);
  });
