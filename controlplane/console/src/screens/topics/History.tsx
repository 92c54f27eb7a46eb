// The versions of a contract, each with its difference from the one before.
import { get, type Page } from "../../app/api";
import { useLoad } from "../../app/hooks";
import { Link, useParam } from "../../app/router";
import { comparable, type Contract, type Topic } from "../../lib/contract";
import { topicPath, urls, withQuery } from "../../lib/urls";
import { toYaml } from "../../lib/yaml";
import { Badge, Card, Code, CopyButton, Diff, Empty, Loaded, Table, Text, Time, type Column } from "../../ui";

interface Version {
  version: number;
  time: string;
  principal: string;
  contract: Contract | null;
}

const VERSIONS_MAX = 10_000;

async function loadVersions(name: string, signal: AbortSignal): Promise<Version[]> {
  const versions: Version[] = [];
  let cursor: string | null = null;
  do {
    const page: Page<Version> = await get(withQuery(topicPath(name, "/history"), { cursor }), { signal });
    versions.push(...page.items);
    cursor = page.next;
  } while (cursor && versions.length < VERSIONS_MAX);
  return versions.sort((a, b) => b.version - a.version);
}

function textOf(version: Version): string {
  return version.contract ? toYaml(comparable(version.contract)) : "";
}

function Versions({ topic, versions }: { topic: Topic; versions: Version[] }) {
  const [wanted] = useParam("version");
  const index = Math.max(
    versions.findIndex(({ version }) => String(version) === wanted),
    0,
  );
  const [shown, before] = [versions[index], versions[index + 1]];
  if (!shown)
    return (
      <Card flush>
        <Empty icon="clock" title="This topic has never had a contract." />
      </Card>
    );
  const columns: Column<Version>[] = [
    {
      id: "version",
      label: "Version",
      cell: (row) => (
        <Link
          className="nowrap"
          to={withQuery(urls.topic(topic.name, "history"), { version: row.version })}
          aria-current={row === shown}
        >
          {row === shown ? <Badge tone="accent">Version {row.version}</Badge> : `Version ${row.version}`}
        </Link>
      ),
    },
    { id: "by", label: "By", cell: (row) => <Text>{row.principal}</Text> },
    { id: "time", label: "When", numeric: true, cell: (row) => <Time value={row.time} /> },
  ];
  return (
    <div className="columns with-aside">
      <Card
        title={before ? `From version ${before.version} to ${shown.version}` : `Version ${shown.version}, the first`}
        actions={shown.contract && <CopyButton text={toYaml(shown.contract)}>Copy as YAML</CopyButton>}
      >
        {before ? (
          <Diff before={textOf(before)} after={textOf(shown)} label="The difference" />
        ) : (
          <Code text={textOf(shown)} label="the contract" />
        )}
      </Card>
      <Card flush>
        <Table
          label="Versions"
          columns={columns}
          rows={versions}
          rowKey={(row) => versions.indexOf(row)}
          pageSize={15}
        />
      </Card>
    </div>
  );
}

export function History({ topic }: { topic: Topic }) {
  const versions = useLoad(`${topic.name} ${topic.version}`, (signal) => loadVersions(topic.name, signal));
  return (
    <Loaded resource={versions} what="the history">
      {(loaded) => <Versions topic={topic} versions={loaded} />}
    </Loaded>
  );
}
