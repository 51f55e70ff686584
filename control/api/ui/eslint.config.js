// For the page and for tests/web; scripts/check_style runs it from the repository's root.
import js from "@eslint/js";
import typescript from "typescript-eslint";

export default [js.configs.recommended, ...typescript.configs.recommended];
