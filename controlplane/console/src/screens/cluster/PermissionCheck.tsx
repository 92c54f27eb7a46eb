import { useApi } from "../../app/hooks";
import { useParam } from "../../app/router";
import { withQuery } from "../../lib/urls";
import { Card, Command, Input, Loaded, Notice, Select, Text } from "../../ui";
import { useTextFilter } from "../shared/filter";

const OPERATIONS = ["read", "write", "describe", "create", "delete", "alter", "describe_configs", "alter_configs"];
const RESOURCES = ["topic", "group", "transactional_id", "subject", "cluster"];

export function PermissionCheck() {
  const [principalText, setPrincipal, principal] = useTextFilter("principal");
  const [nameText, setName, name] = useTextFilter("name");
  const [groupText, setGroup, group] = useTextFilter("issuer_group");
  const [operation, setOperation] = useParam("operation", "read");
  const [resource, setResource] = useParam("resource", "topic");
  const named = resource !== "cluster";
  const complete = principal !== "" && (name !== "" || !named);
  const check = useApi<{ allowed: boolean; allowed_by_rules: boolean; why: string }>(
    complete
      ? withQuery("/v1/access/can", { principal, operation, resource, name: named && name, issuer_groups: group })
      : null,
  );
  const target = resource === "topic" ? name : named ? `${resource}/${name}` : resource;
  return (
    <Card title="Check a permission">
      <div className="form-row">
        <Input label="Principal" value={principalText} onChange={setPrincipal} />
        <Input label="Issuer group" value={groupText} onChange={setGroup} />
        <Select
          label="Operation"
          value={operation}
          onChange={setOperation}
          options={OPERATIONS.map((one) => [one, one])}
        />
      </div>
      <div className="form-row">
        <Select label="Resource" value={resource} onChange={setResource} options={RESOURCES.map((one) => [one, one])} />
        {named && <Input label="Name" value={nameText} onChange={setName} />}
      </div>
      {complete && (
        <>
          <Loaded resource={check} what="the result">
            {({ allowed, allowed_by_rules, why }) => (
              <Notice tone={allowed_by_rules ? "good" : "warning"} title={allowed ? "Allowed" : "Denied"}>
                <Text>{why}</Text>
              </Notice>
            )}
          </Loaded>
          <Command words={["can", principal, operation, target, ...(group ? ["--issuer-group", group] : [])]} />
        </>
      )}
    </Card>
  );
}
