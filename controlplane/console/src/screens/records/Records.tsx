import { Empty, View } from "../../ui";

export function Records() {
  return (
    <View title="Records" command={["read"]}>
      <Empty title="Use the command line for this view." />
    </View>
  );
}
