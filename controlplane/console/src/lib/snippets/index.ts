// Complete programs that send a record to a topic and receive its records.
import { javaHttp, javaKafka } from "./java";
import { javascriptHttp, javascriptKafka } from "./javascript";
import { pythonHttp, pythonKafka } from "./python";
import { curl, kcat } from "./shell";

export * from "./sample";

export const LANGUAGES = [
  { id: "shell", label: "Shell", http: curl, kafka: kcat },
  { id: "python", label: "Python", http: pythonHttp, kafka: pythonKafka },
  { id: "java", label: "Java", http: javaHttp, kafka: javaKafka },
  { id: "javascript", label: "JavaScript", http: javascriptHttp, kafka: javascriptKafka },
] as const;
