import js from "@eslint/js";
import globals from "globals";

const NO_HTML = "Text from users must never be parsed as HTML.";

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: globals.browser },
    rules: {
      eqeqeq: "error",
      "no-eval": "error",
      "no-shadow": "error",
      "no-var": "error",
      "prefer-const": "error",
      "no-restricted-globals": ["error", "event", "name", "status", "close", "open", "confirm"],
      "no-restricted-syntax": [
        "error",
        {
          selector:
            "Identifier[name=/^(innerHTML|outerHTML|insertAdjacentHTML|dangerouslySetInnerHTML)$/]",
          message: NO_HTML,
        },
      ],
    },
  },
  { files: [".ci/site/**"], languageOptions: { globals: globals.node } },
];
