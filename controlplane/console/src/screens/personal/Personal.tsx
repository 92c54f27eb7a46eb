import { useLocation } from "../../app/router";
import { urls } from "../../lib/urls";
import { Tabs, View } from "../../ui";
import { Erasures } from "./Erasures";
import { Inventory } from "./Inventory";

export function Personal() {
  const showsErasures = useLocation().path[1] === "erasures";
  return (
    <View
      title="Personal data"
      subtitle="Where it is, who sees it, and what has been erased."
      command={[showsErasures ? "erase" : "personal", "list"]}
    >
      <Tabs
        label="Parts of personal data"
        current={showsErasures ? "erasures" : ""}
        tabs={[
          { id: "", label: "Topics", to: urls.personal() },
          { id: "erasures", label: "Erasures", to: urls.personal({}, "erasures") },
        ]}
      />
      {showsErasures ? <Erasures /> : <Inventory />}
    </View>
  );
}
