import { useLocation, useParam } from "../../app/router";
import { urls } from "../../lib/urls";
import { Tabs, View } from "../../ui";
import { Causes } from "./Causes";
import { DeadLettersCard } from "./DeadLetters";
import "./rejections.css";
import { SetAside } from "./SetAside";

export function Rejections() {
  const tab = useLocation().path[1] === "quarantine" ? "quarantine" : "causes";
  const [topic] = useParam("topic");
  const [period] = useParam("since", "24h");
  const tabs = [
    { id: "causes", label: "By cause", to: urls.rejections({ topic }) },
    { id: "quarantine", label: "Quarantine and dead letters", to: urls.rejections({ topic }, "quarantine") },
  ];
  const command =
    tab === "causes"
      ? ["rejections", ...(topic ? ["--topic", topic] : []), "--since", period]
      : ["redrive", topic || "TOPIC", "--dry-run"];
  return (
    <View
      title="Rejections"
      subtitle="Records that violated a contract, or that a consumer gave up on."
      command={command}
    >
      <Tabs label="Kinds of rejection" tabs={tabs} current={tab} />
      {tab === "causes" ? <Causes /> : <SetAside />}
      {tab === "causes" && <DeadLettersCard query={{ topic }} />}
    </View>
  );
}
