import { Empty, View } from "../../ui";

export function Rejections() {
  return (
    <View title="Rejections" command={["rejections"]}>
      <Empty title="Use the command line for this view." />
    </View>
  );
}
