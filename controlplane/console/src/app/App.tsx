import { Frame } from "./Frame";

export function App() {
  return <Frame />;
}
