import { useLocation } from "../../app/router";
import { TopicList } from "./TopicList";
import { TopicView } from "./TopicView";
import "./topics.css";

export function Topics() {
  const [, name, tab = ""] = useLocation().path;
  return name ? <TopicView key={name} name={name} tab={tab} /> : <TopicList />;
}
