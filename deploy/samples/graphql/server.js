// A GraphQL server whose mutation sends an event, and whose subscription is a topic's stream.
import { randomBytes, randomUUID } from "node:crypto";
import { createServer } from "node:http";
import { GraphQLError } from "graphql";
import { createSchema, createYoga } from "graphql-yoga";
import { commit, Rejected, send, stream } from "./writ.js";

/** @typedef {import("./types.js").Order} Order */
/** @typedef {import("./types.js").Bill} Bill */
/** @typedef {import("graphql-yoga").YogaInitialContext} Context */

const TRACEPARENT = /^00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}$/;

const typeDefs = /* GraphQL */ `
  type Query { healthy: Boolean! }
  type Receipt { order: ID!, trace: ID! }
  type Bill { order: ID!, cents: Int!, cursor: String! }
  type Mutation { placeOrder(item: String!, quantity: Int!): Receipt! }
  type Subscription {
    "Continues after a bill's cursor, or else where the subscriber with this name has stopped."
    bills(after: String, name: String): Bill!
  }
`;

/** Yoga hides other errors from callers. @param {unknown} error */
function forCaller(error) {
  if (!(error instanceof Rejected)) return error;
  const { code, path, rule, cursor } = error.problem;
  return new GraphQLError(error.message, { extensions: { code, path, rule, cursor } });
}

/** @param {unknown} _ @param {Omit<Order, "id">} input @param {Context} context */
async function placeOrder(_, { item, quantity }, { request }) {
  const hex = (/** @type {number} */ bytes) => randomBytes(bytes).toString("hex");
  const given = request.headers.get("traceparent") ?? "";
  const traceparent = TRACEPARENT.test(given) ? given : `00-${hex(16)}-${hex(8)}-01`;
  /** @type {Order} */
  const order = { id: randomUUID(), item, quantity };
  await send("cafe.orders", order.id, order, traceparent).catch((error) => Promise.reject(forCaller(error)));
  return { order: order.id, trace: traceparent.split("-")[1] };
}

/** @param {unknown} _ @param {{after?: string, name?: string}} input @param {Context} context */
async function* bills(_, { after, name }, { request }) {
  const group = name && `cafe.api.${name}`;
  /** @type {Record<string, string>} */
  const start = after ? { cursor: after } : group ? { group, from: "earliest" } : {};
  try {
    for await (const { cursor, value } of stream("cafe.bills", start, request.signal)) {
      const { order, cents } = /** @type {Bill} */ (value);
      yield { bills: { order, cents, cursor } };
      if (group) await commit("cafe.bills", group, cursor);
    }
  } catch (error) {
    if (request.signal.aborted) return;
    const afterGap = error instanceof Rejected && error.problem.cursor;
    if (group && afterGap) await commit("cafe.bills", group, afterGap); // or every later subscription would end there
    throw forCaller(error);
  }
}

const resolvers = { Query: { healthy: () => true }, Mutation: { placeOrder }, Subscription: { bills: { subscribe: bills } } };
const server = createServer(createYoga({ schema: createSchema({ typeDefs, resolvers }) }));
server.listen(Number(process.env.PORT ?? 4000), "127.0.0.1", () => {
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  console.log(`http://127.0.0.1:${port}/graphql`);
});
