import { Empty, View } from "../../ui";

export function Overview() {
  return (
    <View title="Overview" command={["status"]}>
      <Empty title="Use the command line for this view." />
    </View>
  );
}
