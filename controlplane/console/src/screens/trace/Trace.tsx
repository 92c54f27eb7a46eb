import { Empty, View } from "../../ui";

export function Trace() {
  return (
    <View title="Trace" command={["trace"]}>
      <Empty title="Use the command line for this view." />
    </View>
  );
}
