import { render } from "preact";
import { App } from "./app";
import { onShortcut } from "./keyboard";
import { startRouter } from "./state/router";

startRouter();
addEventListener("keydown", onShortcut);
render(<App />, document.body);
