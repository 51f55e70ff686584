// The real program, on a loopback address of its own.
import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

/** Only a failure takes so long, however slow the machine is. */
export const PATIENCE_MS = Number(process.env.LICTOR_PATIENCE_MS ?? 60_000);

/** Below those that the other tests and the kernel hand out. */
const PORTS = {
  http: 9500,
  dns: 9600,
  server: 9300,
  serf_lan: 9301,
  serf_wan: 9302,
  grpc: -1,
  grpc_tls: -1,
};

/** The first result of an attempt that does not throw. */
export async function eventually<T>(attempt: () => Promise<T>): Promise<T> {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await sleep(40);
    }
  }
}

export const becomes = <T>(read: () => T | Promise<T>, expected: T) =>
  eventually(async () => assert.deepEqual(await read(), expected));

let agentCount = 0;

export class Agent {
  readonly address = `127.${1 + ((process.pid >> 8) % 250)}.${process.pid % 256}.${++agentCount}`;
  readonly url = `http://${this.address}:${PORTS.http}`;
  readonly lan = `${this.address}:${PORTS.serf_lan}`;
  readonly wan = `${this.address}:${PORTS.serf_wan}`;
  private folder?: string;
  private process?: ChildProcess;

  constructor(
    private config: object = {},
    private token = "",
  ) {}

  async start(): Promise<void> {
    this.folder ??= mkdtempSync(`${tmpdir()}/lictor-web-`);
    writeFileSync(
      `${this.folder}/agent.json`,
      JSON.stringify({
        server: true,
        bootstrap: true,
        node_name: "lictor-1",
        data_dir: "data",
        bind_addr: this.address,
        client_addr: this.address,
        ports: PORTS,
        ui_config: { enabled: true },
        retry_interval: "200ms",
        retry_interval_wan: "200ms",
        performance: { raft_multiplier: 1 },
        ...this.config,
      }),
    );
    const command = [String(process.env.LICTOR_BINARY), "agent", "-config-file", "agent.json"];
    const agent = spawn("setpriv", ["--pdeathsig", "KILL", ...command], { cwd: this.folder });
    let log = "";
    for (const stream of [agent.stdout, agent.stderr]) stream.on("data", (text) => (log += text));
    this.process = agent;
    await eventually(async () =>
      assert.ok((await this.ask("GET", "catalog/services")).consul),
    ).catch(() => assert.fail(`the agent did not become ready:\n${log}`));
  }

  async kill(): Promise<void> {
    if (this.process?.kill("SIGKILL")) await once(this.process, "exit");
  }

  async remove(): Promise<void> {
    await this.kill();
    if (this.folder) rmSync(this.folder, { recursive: true });
  }

  async text(method: string, path: string, value?: string | object): Promise<string> {
    const body = typeof value === "string" ? Buffer.from(value, "latin1") : JSON.stringify(value);
    const answer = await fetch(`${this.url}/v1/${path}`, {
      method,
      body,
      headers: { "X-Consul-Token": this.token },
    });
    const text = await answer.text();
    assert.ok(answer.ok || (method === "GET" && answer.status === 404), `${path}: ${text}`);
    return text;
  }

  async ask(method: string, path: string, value?: string | object) {
    return JSON.parse((await this.text(method, path, value)) || "null");
  }

  put(path: string, value?: string | object) {
    return this.ask("PUT", path, value);
  }

  async sendDns(message: Buffer): Promise<void> {
    const socket = createSocket("udp4");
    await new Promise((sent) => socket.send(message, PORTS.dns, this.address, sent));
    socket.close();
  }

  /** A key's value, one character for each byte. */
  async value(key: string): Promise<string | undefined> {
    const entries = await this.ask("GET", `kv/${key}`);
    return entries ? atob(entries[0].Value ?? "") : undefined;
  }
}
