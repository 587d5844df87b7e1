import { render } from "preact";
import { App } from "./app";
import "./style/base.css";
import "./style/parts.css";
import "./style/shell.css";
import { showControlsEverywhere } from "./ui/visible";

showControlsEverywhere();
render(<App />, document.getElementById("app")!);
