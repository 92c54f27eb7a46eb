// Deleting a group, or its offsets in one topic. The coordinator rejects both while they are in use.
import { useState, type ReactNode } from "react";
import { request } from "../../app/api";
import { useAction } from "../../app/hooks";
import { navigate } from "../../app/router";
import { plural } from "../../lib/format";
import { withOperand, type Words } from "../../lib/text";
import { urls } from "../../lib/urls";
import { Cancel, Command, Dialog, Notice, Outcome, Select, Table, Text, type Column } from "../../ui";
import { ActionButton, type Need } from "../shared/ActionButton";
import { operate } from "../shared/operation";
import { groupPath, type Group, type GroupOffset } from "./group";

const COLUMNS: Column<GroupOffset>[] = [
  { id: "topic", label: "Topic", cell: (o) => <Text>{o.topic}</Text> },
  { id: "partition", label: "Partition", numeric: true, cell: (o) => o.partition },
  { id: "committed", label: "Offset", numeric: true, cell: (o) => String(o.committed) },
];

interface DeletionProps {
  title: string;
  members: number;
  offsets: GroupOffset[];
  need: Need;
  command: Words;
  perform: () => Promise<unknown>;
  onClose: () => void;
  children?: ReactNode;
}

function Deletion({ title, members, offsets, need, command, perform, onClose, children }: DeletionProps) {
  const action = useAction(() => perform().then(onClose));
  const footer = (
    <>
      <Cancel />
      <ActionButton need={need} kind="danger" busy={action.busy} onClick={() => void action.run()}>
        Delete
      </ActionButton>
    </>
  );
  return (
    <Dialog title={title} onClose={onClose} footer={footer}>
      <p>
        Consumers that return will start as those of a new group do, so they may skip or repeat records. This cannot be
        undone.
      </p>
      {children}
      {members > 0 && (
        <Notice tone="warning" title={`The group has ${plural(members, "member")}.`}>
          Stop those that use these offsets first.
        </Notice>
      )}
      {offsets.length > 0 && (
        <Table
          label="Offsets to delete"
          columns={COLUMNS}
          rows={offsets}
          rowKey={(o) => `${o.topic}/${o.partition}`}
          pageSize={10}
        />
      )}
      <Command words={command} />
      <Outcome action={action} />
    </Dialog>
  );
}

export function GroupDeletions({ group, onChange }: { group: Group; onChange: () => void }) {
  const { name } = group;
  const [whole, setWhole] = useState(false);
  const [topic, setTopic] = useState<string>();
  const offsets = group.offsets.filter((o) => o.committed !== null);
  const topics = [...new Set(offsets.map((o) => o.topic))];
  const leave = () => navigate(urls.groups());
  return (
    <>
      <ActionButton need={["group.delete", name]} disabled={!topics.length} onClick={() => setTopic(topics[0])}>
        Delete offsets
      </ActionButton>
      <ActionButton need={["group.delete", name]} onClick={() => setWhole(true)}>
        Delete group
      </ActionButton>
      {whole && (
        <Deletion
          title={`Delete the group ${name}`}
          members={group.members.length}
          offsets={offsets}
          need={["group.delete", name]}
          command={withOperand(["delete", "group"], name)}
          perform={() => request("DELETE", groupPath(name)).then(leave)}
          onClose={() => setWhole(false)}
        />
      )}
      {topic && (
        <Deletion
          title={`Delete offsets of ${name}`}
          members={group.members.length}
          offsets={offsets.filter((o) => o.topic === topic)}
          need={["group.delete", name, topic]}
          command={withOperand(["group", "reset"], name, ["--delete", "--topic", topic, "--execute"])}
          perform={() =>
            operate(groupPath(name, "/resets"), { delete: true, topics: [topic], execute: true }).then(
              topics.length > 1 ? onChange : leave,
            )
          }
          onClose={() => setTopic(undefined)}
        >
          <Select label="Topic" value={topic} onChange={setTopic} options={topics.map((each) => [each, each])} />
        </Deletion>
      )}
    </>
  );
}
