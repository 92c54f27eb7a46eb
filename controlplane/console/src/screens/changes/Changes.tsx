import { Empty, View } from "../../ui";

export function Changes() {
  return (
    <View title="Changes" command={["proposals"]}>
      <Empty title="Use the command line for this view." />
    </View>
  );
}
