// What a user without any permission sees instead of a view.
import { urls } from "../lib/urls";
import { Card, CopyButton, LinkButton, Text, View } from "../ui";
import { useSession } from "./session";

export function Newcomer() {
  const session = useSession();
  const principal = session?.principal ?? "";
  const { discovers, contact, administrators = [] } = session?.no_permissions ?? {};
  const whom =
    contact ?? `an administrator of this cluster${administrators.length ? `: ${administrators.join(", ")}` : ""}`;
  return (
    <View title="You have no permissions yet" command={["can", principal, "describe", "cluster"]}>
      {discovers && (
        <Card
          title="Find a topic"
          actions={
            <LinkButton kind="primary" to={urls.topics()}>
              Browse the topics
            </LinkButton>
          }
        >
          <p>You may read the contracts of some topics. To read a topic's records, request access on its page.</p>
        </Card>
      )}
      <Card title="Ask for access" actions={<CopyButton text={principal}>Copy your principal</CopyButton>}>
        <p>
          Ask <Text>{whom}</Text>
        </p>
        <p>
          Say which topics you need, and that your principal is{" "}
          <code>
            <Text>{principal}</Text>
          </code>
          .
        </p>
        <p className="muted">
          This page continues when you have been given a permission.
          {session?.via === "oauth" && " If you were added to a group at the issuer, sign in again."}
        </p>
      </Card>
    </View>
  );
}
