import { Empty, View } from "../../ui";

export function FlowMap() {
  return (
    <View title="Map" command={["flows"]}>
      <Empty title="Use the command line for this view." />
    </View>
  );
}
