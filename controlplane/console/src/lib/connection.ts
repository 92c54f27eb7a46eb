// The response of GET /v1/connection, and what a sample program needs from it.
type Certificates = "none" | "optional" | "required";

export interface KafkaListener {
  name: string;
  /** The settings are absent if no node has described the listener. */
  known: boolean;
  tls?: boolean;
  certificates?: Certificates;
  mechanisms?: string[];
  addresses: { address: string }[];
}

interface HttpListener {
  url: string;
  tls: boolean;
  certificates: Certificates;
}

export interface Connection {
  default_listener: string | null;
  listeners: KafkaListener[];
  events: HttpListener[];
  registry: HttpListener[];
  authority: { trust: "none" | "system" | "private" | "unknown"; certificates: string | null };
  oauth?: { token_endpoint: string | null };
}

/** The listeners for which programs can be made, each name once. */
export function usableListeners({ listeners }: Connection): KafkaListener[] {
  const known = listeners.filter((listener) => listener.known);
  return known.filter(({ name }, i) => known.findIndex((other) => other.name === name) === i);
}

export function isOpen({ tls, mechanisms = [] }: KafkaListener): boolean {
  return !tls && !mechanisms.length;
}

/** The mechanisms are in the order of preference, and OAUTHBEARER is the last. */
export function usesOauth({ mechanisms }: KafkaListener): boolean {
  return mechanisms?.[0] === "OAUTHBEARER";
}

/** The arguments of the `writ` command that writes the settings for the listener. */
export function clientConfigWords(listener: KafkaListener, format: string, file: string): string[] {
  const login = usesOauth(listener)
    ? ["--client-id", "my-app", "--client-secret-file", "my-app.secret"]
    : ["--user", "my-app", "--password-file", "my-app.password"];
  return [
    ...["client-config", format, "--listener", listener.name],
    ...(listener.mechanisms?.length ? login : []),
    ...(listener.certificates === "required" ? ["--certificate", "my-app.crt", "--key", "my-app.key"] : []),
    ...["--out", file],
  ];
}

/** What a client of this URL needs. An address that the nodes do not advertise is taken for a proxy's. */
export function httpNeeds(
  connection: Connection | undefined,
  url: string,
): { authority: boolean; certificate: boolean } {
  const host = (of: string) => of.split("/")[2]?.replace(/:443$/, "");
  const listeners = connection && url.startsWith("https:") ? [...connection.events, ...connection.registry] : [];
  const own = listeners.find((listener) => listener.tls && host(listener.url) === host(url));
  return {
    authority: Boolean(own) && ["private", "unknown"].includes(connection?.authority.trust ?? ""),
    certificate: own?.certificates === "required",
  };
}
