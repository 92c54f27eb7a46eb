import { shorten } from "../lib/text";
import { Icon, Text } from "../ui";

export function Brand() {
  return (
    <span className="brand">
      <img src="/console/assets/icon.svg" alt="" width={26} height={26} />
      <span className="collapsible">Writ</span>
    </span>
  );
}

/** The cluster's ID with a colour derived from it, so that two clusters do not look alike. */
export function ClusterName({ id }: { id: string }) {
  const hue = [...id].reduce((hash, character) => (hash * 31 + character.charCodeAt(0)) % 360, 0);
  return (
    <span className="cluster-name" title={`Cluster ${id}`}>
      <span className="row" style={{ color: `hsl(${hue} 70% 48%)` }}>
        <Icon name="cluster" />
      </span>
      <span className="optional">{shorten(location.hostname, 32)}</span>
      <span className="muted">
        <Text mono>{id.slice(0, 8)}</Text>
      </span>
    </span>
  );
}
