// What to prepare so that a sample program can connect.
import {
  clientConfigWords,
  httpNeeds,
  isOpen,
  usesOauth,
  type Connection,
  type KafkaListener,
} from "../../lib/connection";
import { AUTHORITY_FILE, type Language } from "../../lib/snippets";
import { commandLine } from "../../lib/text";
import { Button, Program, saveFile, Text } from "../../ui";

export function KafkaSteps({
  connection,
  listener,
  language,
}: {
  connection: Connection;
  listener: KafkaListener;
  language: Language;
}) {
  if (isOpen(listener))
    return (
      <li>
        The listener <Text mono>{listener.name}</Text> needs neither TLS nor a login.
      </li>
    );
  const endpoint = connection.oauth?.token_endpoint ?? "TOKEN_ENDPOINT";
  return (
    <>
      <li>
        Write <code>{language.settings.file}</code> with your application’s credentials:
        <Program
          text={commandLine(clientConfigWords(listener, language.settings.format, language.settings.file))}
          label="the command that writes the settings"
        />
      </li>
      {usesOauth(listener) && language.id === "java" && (
        <li>
          Start Java with <Text mono>{`-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${endpoint}`}</Text>.
        </li>
      )}
      {usesOauth(listener) && language.id === "shell" && (
        <li>kcat must be built with OIDC support, which Debian’s lacks.</li>
      )}
    </>
  );
}

export function HttpSteps({
  connection,
  url,
  language,
}: {
  connection: Connection | undefined;
  url: string;
  language: Language;
}) {
  const needs = httpNeeds(connection, url);
  const authority = connection?.authority.trust === "private" && connection.authority.certificates;
  return (
    <>
      <li>
        Set <code>WRIT_TOKEN</code> to the token of a producer that may write to this topic.
      </li>
      {needs.authority && (
        <li>
          Save the authority of the nodes’ certificates as <code>{AUTHORITY_FILE}</code>
          {language.id === "javascript" && (
            <>
              , and set <code>NODE_EXTRA_CA_CERTS</code> to that file
            </>
          )}
          .{" "}
          {authority && (
            <Button small onClick={() => saveFile(AUTHORITY_FILE, "application/x-pem-file", authority)}>
              Download {AUTHORITY_FILE}
            </Button>
          )}
        </li>
      )}
      {needs.certificate && <li>This listener requires a client certificate, which you must add to the program.</li>}
    </>
  );
}
