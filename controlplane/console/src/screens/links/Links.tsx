import { Link, useParam } from "../../app/router";
import type { StoredLink } from "../../lib/bodies";
import { duration } from "../../lib/format";
import { urls } from "../../lib/urls";
import { Card, NoItems, HealthBadge, Text, View, type Column } from "../../ui";
import { PagedTable } from "../shared/PagedTable";
import { useLinkStatus } from "./link";
import { LinkView } from "./LinkView";

function Summary({ name }: { name: string }) {
  const { data, error } = useLinkStatus(name);
  if (error) return <HealthBadge health={undefined} />;
  if (!data) return <span aria-busy="true" />;
  return (
    <span className="row">
      <HealthBadge health={data.health} />
      {data.lag_seconds !== null && <span className="muted nowrap">lag {duration(data.lag_seconds)}</span>}
    </span>
  );
}

const COLUMNS: Column<StoredLink>[] = [
  {
    id: "name",
    label: "Link",
    cell: ({ name }) => (
      <Link to={urls.links({ name })}>
        <Text>{name}</Text>
      </Link>
    ),
  },
  { id: "source", label: "Source", cell: ({ document }) => <Text mono>{document.source.servers.join(", ")}</Text> },
  {
    id: "topics",
    label: "Topics",
    optional: true,
    cell: ({ document }) => <Text>{document.source.kind === "writ" ? "all" : document.topics?.join(", ")}</Text>,
  },
  { id: "health", label: "Health", width: "220px", cell: ({ name }) => <Summary name={name} /> },
];

export function Links() {
  const [name] = useParam("name");
  if (name) return <LinkView key={name} name={name} />;
  const empty = (
    <NoItems icon="inbound" what="links">
      A link copies topics and group offsets from a Kafka cluster, and keeps every offset. Apply a document with{" "}
      <code>kind: Link</code>, a source and topics.
    </NoItems>
  );
  return (
    <View
      title="Links"
      subtitle="The other site, and Kafka clusters from which topics are moving here."
      command={["link", "list"]}
    >
      <Card flush>
        <PagedTable label="Links" path="/v1/links" columns={COLUMNS} rowKey={(link) => link.name} empty={empty} />
      </Card>
    </View>
  );
}
