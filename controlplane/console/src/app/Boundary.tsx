import { Component, type ReactNode } from "react";
import { Notice, Text } from "../ui";

/** Keeps a failure of one view from blanking the whole console. */
export class Boundary extends Component<{ children: ReactNode }, { failure?: string }> {
  override state: { failure?: string } = {};

  static getDerivedStateFromError(error: unknown) {
    return { failure: String(error) };
  }

  override render() {
    if (this.state.failure === undefined) return this.props.children;
    return (
      <Notice tone="bad" title="The console cannot show this view.">
        Reload the page. If that does not help, use the writ command and report this error:{" "}
        <Text mono>{this.state.failure}</Text>
      </Notice>
    );
  }
}
