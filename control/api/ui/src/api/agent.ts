import { polled } from "./sources";

export interface DnsSettings {
  Node: string;
  Domain: string;
  Listen: { Address: string; Port: number }[];
  OnlyPassing: boolean;
  UDPAnswerLimit: number;
  ARecordLimit: number;
  TTL: number;
}

export const dnsSettings = (service?: string) =>
  polled<DnsSettings>("lictor/dns", 60_000, { query: { service, dc: undefined } });

export const datacenters = () =>
  polled<string[]>("catalog/datacenters", 60_000, { query: { dc: undefined } });
