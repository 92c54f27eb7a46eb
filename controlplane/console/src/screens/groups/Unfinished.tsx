import { useState } from "react";
import { useAction } from "../../app/hooks";
import { count } from "../../lib/format";
import type { Num } from "../../lib/json";
import { Button, Cancel, Card, Dialog, Outcome, Table, Text, Time, type Column } from "../../ui";
import { RedriveDialog } from "../rejections/RedriveDialog";
import { ActionButton } from "../shared/ActionButton";
import { operate } from "../shared/operation";
import { groupPath } from "./group";

interface Item {
  partition: Num;
  offset: Num;
  state: string;
  attempts: Num;
  reason: string;
  due: string | null;
}

interface List {
  items: Item[];
  count: Num;
}

const place = (item: Item) => `${String(item.partition)}:${String(item.offset)}`;

/** The unfinished records of a queue. They are loaded on request, because every leader is asked. */
export function Unfinished({ group, topic }: { group: string; topic: string }) {
  const [list, setList] = useState<List>();
  const [givingUp, setGivingUp] = useState<string>();
  const [redriving, setRedriving] = useState(false);
  const path = groupPath(group, "/records");
  const action = useAction(async (change?: Record<string, string>) => {
    setGivingUp(undefined);
    if (change) await operate(path, { topic, ...change });
    setList(await operate<List>(path, { topic }));
  });
  const button = (label: string, change: Record<string, string>) => (
    <Button disabled={action.busy} onClick={() => void action.run(change)}>
      {label}
    </Button>
  );
  const columns: Column<Item>[] = [
    { id: "record", label: "Partition:offset", cell: place },
    { id: "state", label: "State", cell: (r) => r.state },
    { id: "attempts", label: "Attempts", numeric: true, cell: (r) => count(r.attempts) },
    { id: "reason", label: "Last attempt", cell: (r) => <Text>{r.reason}</Text> },
    { id: "due", label: "Due", cell: (r) => <Time value={r.due} exact /> },
    {
      id: "actions",
      label: "Actions",
      cell: (r) => (
        <span className="row-actions">
          {r.state === "waiting" && button("Retry now", { retry: place(r) })}{" "}
          {["waiting", "ready"].includes(r.state) && <Button onClick={() => setGivingUp(place(r))}>Give up</Button>}
        </span>
      ),
    },
  ];
  return (
    <Card
      title={`Unfinished records of ${topic}`}
      actions={
        <ActionButton need={["group.redrive", group, topic]} onClick={() => setRedriving(true)}>
          Redrive dead letters
        </ActionButton>
      }
    >
      <p className="row">
        <ActionButton need={["group.records", group, topic]} disabled={action.busy} onClick={() => void action.run()}>
          {list ? "Reload" : "List records"}
        </ActionButton>{" "}
        {list && button("Retry all now", { retry: "all" })}{" "}
        {list && `${count(list.items.length)} of ${count(list.count)} listed`}
      </p>
      <Outcome action={action} />
      {list && <Table label="Unfinished records" columns={columns} rows={list.items} rowKey={place} pageSize={25} />}
      {redriving && <RedriveDialog source={{ topic, group }} onClose={() => setRedriving(false)} />}
      {givingUp && (
        <Dialog
          title={`Give up record ${givingUp}`}
          onClose={() => setGivingUp(undefined)}
          footer={
            <>
              <Cancel />
              <Button kind="danger" onClick={() => void action.run({ give_up: givingUp })}>
                Give up
              </Button>
            </>
          }
        >
          <p>It becomes a dead letter if the topic keeps them. Otherwise it is dropped.</p>
        </Dialog>
      )}
    </Card>
  );
}
