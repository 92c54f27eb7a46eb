// Who is signed in. The credential itself is in a cookie that scripts cannot read.
import { createContext, useContext } from "react";

export interface Session {
  signed_in: boolean;
  principal: string | null;
  role: string | null;
  administrator: boolean;
  /** Whether access control is on. */
  access: boolean;
  methods: ("token" | "password" | "oidc")[];
  cluster_id: string;
}

export const SessionContext = createContext<Session | undefined>(undefined);

export function useSession(): Session | undefined {
  return useContext(SessionContext);
}
