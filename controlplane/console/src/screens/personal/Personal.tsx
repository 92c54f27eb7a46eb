import { View } from "../../ui";
import { Inventory } from "./Inventory";

export function Personal() {
  return (
    <View title="Personal data" subtitle="Where it is, and who sees it." command={["personal", "list"]}>
      <Inventory />
    </View>
  );
}
