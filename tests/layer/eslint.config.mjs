// The recommended rules of ESLint, for the files that tests/layer/lint names.
import js from "@eslint/js";
import hooks from "eslint-plugin-react-hooks";
import globals from "globals";
import typescript from "typescript-eslint";

const consoleSources = {
  files: ["controlplane/console/src/**/*.{ts,tsx}"],
  plugins: { "react-hooks": hooks },
  rules: {
    "react-hooks/rules-of-hooks": "error",
    "react-hooks/exhaustive-deps": "error",
    "max-lines": ["error", 700],
    "no-eval": "error",
    "no-new-func": "error",
    "no-restricted-syntax": [
      "error",
      {
        selector: ":matches(Identifier, JSXIdentifier)[name=/^(dangerouslySetInnerHTML|(inner|outer|insertAdjacent)HTML)$/]",
        message: "Every string may be hostile: render it as text.",
      },
      {
        selector: "CallExpression[callee.property.name='json'], MemberExpression[object.name='JSON'][property.name='parse']",
        message: "This rounds 64-bit numbers: use parseJson.",
      },
    ],
  },
};

export default [
  js.configs.recommended,
  { languageOptions: { globals: globals.node } },
  ...typescript.configs.strict.map((config) => ({ ...config, files: ["**/*.{ts,tsx}"] })),
  consoleSources,
  { files: ["controlplane/console/src/lib/json.ts"], rules: { "no-restricted-syntax": "off" } },
];
