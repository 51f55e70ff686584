#!/usr/bin/env python3
"""For each case that needs a real Consul: the cases that hold its wire in every run, and what none of them holds."""
import glob
import importlib
import os
import unittest

from lictor_e2e import TestCase, main

OURS, THEIRS = "consul_frames.OurAgents.", "consul_frames.TheirAgents."
CLIENTS = [OURS + "a_client_with_acls_and_tls", THEIRS + "a_client_with_acls_and_tls"]
SECONDARIES = [OURS + "a_secondary", THEIRS + "a_secondary"]
MESH = [OURS + "config_entries", THEIRS + "config_entries"]
KEYRING, PROXIES, FAR_READS = ([OURS + name, THEIRS + name] for name in (
    "the_keyring", "the_defaults_of_a_proxy", "blocking_reads_from_another_datacenter"))
AUTO_CONFIG, AUTO_ENCRYPT = ([f"consul_frames_enrollment.{side}.{name}" for side in ("OurAgents", "TheirAgents")]
                             for name in ("auto_config", "auto_encrypt"))
GOSSIP = ["consul_frames_gossip." + name for name in (
    "Packets.a_server", "Packets.a_client", "Packets.packets_that_are_encrypted", "Tags.tags_and_protocol_versions_are_consul_s")]
JOINED, FOLLOWING = "consul_frames_names.Joined.", "consul_frames_names.Following."
WATCHED, SWEPT = [FOLLOWING + "watched_services"], [FOLLOWING + "swept_services_of_servers_without_streams"]
LAX = [OURS + "a_client_without_acls"]
FAR = "federation.Federation."
NO_WIRE = "nothing passes between Consul and an agent of ours"

# By the name of the case without its class: (the cases that hold its wire, what is not recorded).
HELD = {
    "config_entries.consul_answers_as_recorded": (["config_entries.Recorded.a_server_answers_as_consul"], ""),
    "config_entries.consul_s_client_gets_the_same_from_our_server": (MESH, ""),
    "config_entries.our_client_gets_the_same_from_consul_s_server": (MESH, ""),
    "config_entries.a_proxy_at_consul_s_client_does_too": (MESH + PROXIES, ""),
    "config_entries.entries_are_replicated_from_and_to_consul": (SECONDARIES, ""),
    "connect.a_certificate_that_is_due_on_arrival_is_not_replaced_at_once": (NO_WIRE, ""),
    "connect.certificates_have_the_configured_names_and_are_renewed_in_time": (NO_WIRE, ""),
    "connect.leaves_and_sidecars_need_the_right_for_their_service": (NO_WIRE, ""),
    "connect.auto_config_brings_key_token_and_certificate_and_keeps_them": (AUTO_CONFIG, ""),
    "connect.auto_config_refuses_the_introductions_of_others": (AUTO_CONFIG, ""),
    "connect.auto_encrypt_brings_a_certificate_before_the_start": (AUTO_ENCRYPT + CLIENTS, ""),
    "connect.auto_encrypt_waits_for_a_token_that_may_write_the_node": (AUTO_ENCRYPT, ""),
    "connect.settings_of_auto_config_are_in_the_banner_and_in_a_rollback": (AUTO_CONFIG, ""),
    "connect.either_is_the_primary_of_the_other": (SECONDARIES, ""),
    "consul_archives.consul_s_state_comes_and_goes_back": (
        ["consul_archives.Archives.consul_s_state_comes_and_is_written_again"], ""),
    "consul_archives.a_state_made_here_works_in_consul": (
        ["consul_archives.Archives.consul_s_state_comes_and_is_written_again"], ""),
    "federation.our_events_are_heard_there": (GOSSIP + [FAR + "events_cross_both_ways"], ""),
    "follow_consul.all_names": (
        WATCHED + SWEPT + [JOINED + "streams", FOLLOWING + "queries_and_another_datacenter",
                           FAR + "names_there_are_resolved"], ""),
    "follow_consul.watches_avoid_the_views_that_miss_a_restore": (WATCHED, ""),
    "follow_consul.https_watches_more_services_than_consul_allows_connections": (WATCHED, "Go's TLS and HTTP/2"),
    "follow_consul.another_server_takes_the_lead": (
        WATCHED + [JOINED + "streams_move_to_a_new_leader"], "the answers while there is no leader"),
    "follow_consul.streams_use_tls_and_come_back_with_the_server": ([JOINED + "streams_by_tls_come_back_with_the_server"], ""),
    "follow_consul.servers_without_streams": (SWEPT + [JOINED + "blocking_calls"], ""),
    "follow_consul.a_token_shows_what_it_may_read": (
        [FOLLOWING + "a_token_shows_what_it_may_read", JOINED + "streams_end_with_a_change_of_rights"],
        "the streams of services that new rights reveal"),
    "tls_cluster.consul_as_client_as_server_and_as_another_datacenter": (
        CLIENTS + SECONDARIES + GOSSIP, "Go's TLS handshake"),
    "tokens.the_servers_judge_events_and_the_keyring": (CLIENTS + KEYRING + LAX, ""),
    "tokens.with_acls_off_a_registration_is_synced_with_its_token": (LAX, ""),
    "tokens.with_acls_off_dns_uses_the_agents_token": (LAX, ""),
    "tokens.consul_is_the_primary": (CLIENTS + SECONDARIES, ""),
    "tokens.lictor_is_the_primary": (CLIENTS + SECONDARIES, ""),
    "with_consul.everybody_reaches_the_other_datacenter": (
        CLIENTS + KEYRING + GOSSIP + [FAR + "keys_are_written_there_with_the_token", FAR + "queries_fail_over_both_ways"],
        "Internal.KeyringOperation between datacenters; the packets that Lictor encrypts"),
    "with_consul.blocking_reads_follow_the_other_datacenter": (
        FAR_READS + CLIENTS, "a subscription of Consul's client that our server passes on to another datacenter"),
    "with_consul.the_mesh_spans_both_datacenters": (MESH + SECONDARIES, ""),
    "with_consul.reads_by_way_of_us_are_consul_s_own": (CLIENTS + [FAR + "operators_see_and_change_the_servers_there"], ""),
    "with_consul.snapshots_of_consul_are_saved_and_restored": (CLIENTS, ""),
    "with_consul.our_client_operates_their_servers": (CLIENTS, ""),
    "with_consul.their_client_operates_our_servers": (CLIENTS, "a transfer of leadership that succeeds"),
    "with_consul.our_clients_peer_two_clusters_of_consul": ([OURS + "a_peering"], ""),
    # These put the questions of grpc.Services to Consul, to show that the expectations are right.
    **{f"grpc.{name}": (NO_WIRE, "") for name in (
        "the_ports_are_announced", "dns_is_answered_on_every_listener", "the_limits_of_dns_hold_but_not_on_a_unix_socket",
        "bad_requests_get_their_status", "servers_are_watched_while_the_token_lasts", "roots_are_watched_and_leaves_signed",
        "a_login_gives_a_token_until_the_logout", "the_server_port_serves_operators_and_no_peerings")},
}


def sources():
    for path in glob.glob(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../*/test_*.py")):
        if not os.path.samefile(path, __file__):
            with open(path, encoding="utf-8") as file:
                yield os.path.basename(path)[:-3], file.read()


def cases():
    """(file, class, case, whether it needs Consul), each name without its prefix."""
    for module in (importlib.import_module(name) for name, text in sources() if "consul_peer" in text):
        for kind in vars(module).values():
            if isinstance(kind, type) and issubclass(kind, unittest.TestCase) and kind.__module__ == module.__name__:
                for name in unittest.defaultTestLoader.getTestCaseNames(kind):
                    yield module.__name__[5:], kind.__name__, name[5:], any(
                        hasattr(part, "needs_consul") for part in (kind, getattr(kind, name)))


class Coverage(TestCase):
    def test_every_case_that_needs_consul_is_accounted_for(self):
        self.assertCountEqual({f"{file}.{name}" for file, _kind, name, needs in cases() if needs}, HELD)
        self.assertEqual([name for name, (holders, gap) in HELD.items() if not holders and not gap], [])

    def test_the_cases_that_hold_the_wire_run_without_consul(self):
        named = {holder for holders, _gap in HELD.values() if holders != NO_WIRE for holder in holders}
        self.assertEqual(named - {".".join(names) for *names, needs in cases() if not needs}, set())

    def test_no_file_looks_for_consul_by_itself(self):
        self.assertEqual([name for name, text in sources() if '"LICTOR_CONSUL' in text], [])


if __name__ == "__main__":
    main()
