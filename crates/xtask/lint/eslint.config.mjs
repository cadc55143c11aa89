import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { languageOptions: { globals: globals.browser } },
  // Tests run in Node.js, and pass functions to the browser.
  { files: ["**/*.mjs"], languageOptions: { globals: globals.node } },
];
