// Complete programs that send a record to a topic and receive its records.
import { javaHttp, javaKafka } from "./java";
import { javascriptHttp, javascriptKafka } from "./javascript";
import { pythonHttp, pythonKafka } from "./python";
import { SETTINGS } from "./sample";
import { curl, kcat } from "./shell";

export * from "./sample";

export const LANGUAGES = [
  { id: "shell", label: "Shell", http: curl, kafka: kcat, settings: SETTINGS.kcat },
  { id: "python", label: "Python", http: pythonHttp, kafka: pythonKafka, settings: SETTINGS.json },
  { id: "java", label: "Java", http: javaHttp, kafka: javaKafka, settings: SETTINGS.java },
  { id: "javascript", label: "JavaScript", http: javascriptHttp, kafka: javascriptKafka, settings: SETTINGS.json },
] as const;

export type Language = (typeof LANGUAGES)[number];
