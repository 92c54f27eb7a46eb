import { Empty, View } from "../../ui";

export function Groups() {
  return (
    <View title="Groups" command={["groups"]}>
      <Empty title="Use the command line for this view." />
    </View>
  );
}
