import { Empty, View } from "../../ui";

export function Topics() {
  return (
    <View title="Topics" command={["get"]}>
      <Empty title="Use the command line for this view." />
    </View>
  );
}
