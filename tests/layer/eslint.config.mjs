// ESLint's recommended rules, for the files that tests/layer/lint names.
import js from "@eslint/js";
import globals from "globals";

export default [js.configs.recommended, { languageOptions: { globals: globals.node } }];
