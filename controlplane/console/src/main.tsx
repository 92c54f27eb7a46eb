import { createRoot } from "react-dom/client";
import "./styles/index.css";
import { App } from "./app/App";
import { applyStoredTheme } from "./app/theme";

applyStoredTheme();
const root = document.getElementById("root");
if (root) createRoot(root).render(<App />);
