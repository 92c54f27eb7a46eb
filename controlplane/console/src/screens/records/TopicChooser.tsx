import type { Page } from "../../app/api";
import { useApi } from "../../app/hooks";
import { Link } from "../../app/router";
import type { Deprecation } from "../../lib/contract";
import { rate } from "../../lib/format";
import { withQuery } from "../../lib/urls";
import { Card, Loaded, LongName, NoItems, SearchInput, Table, Text, type Column } from "../../ui";
import { useTextFilter } from "../shared/filter";
import { DeprecatedBadge } from "../topics/Deprecated";

interface Choice {
  name: string;
  team: string | null;
  description: string | null;
  records_per_second: number;
  deprecated?: Deprecation;
}

/** The busiest topics, and a search for the others. */
export function TopicChooser({ url }: { url: (topic: string) => string }) {
  const [text, setText, search] = useTextFilter("find");
  const topics = useApi<Page<Choice>>(withQuery("/v1/activity/topics", { search, sort: "records", limit: 25 }), {
    keep: true,
  });
  const columns: Column<Choice>[] = [
    {
      id: "name",
      label: "Topic",
      width: "40%",
      cell: ({ name, deprecated }) => (
        <>
          <Link to={url(name)}>
            <LongName>{name}</LongName>
          </Link>{" "}
          <DeprecatedBadge deprecated={deprecated} />
        </>
      ),
    },
    {
      id: "description",
      label: "Description",
      width: "35%",
      optional: true,
      cell: (topic) => <Text clip>{topic.description}</Text>,
    },
    { id: "team", label: "Team", cell: (topic) => <Text>{topic.team}</Text> },
    { id: "rate", label: "Records", numeric: true, cell: (topic) => rate(topic.records_per_second) },
  ];
  const empty = (
    <NoItems icon="topic" what="matching topics" title="No topic was found">
      {search ? "Try a shorter part of the name." : "Create one with writ apply, or ask for the permission to see one."}
    </NoItems>
  );
  return (
    <Card flush title="Choose a topic" actions={<SearchInput label="Find a topic" value={text} onChange={setText} />}>
      <Loaded resource={topics} what="the topics">
        {({ items }) => (
          <Table label="Topics" columns={columns} rows={items} rowKey={(topic) => topic.name} empty={empty} />
        )}
      </Loaded>
    </Card>
  );
}
