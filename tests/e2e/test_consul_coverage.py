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
STREAMS, BLOCKING = [OURS + "names_by_streams"], [OURS + "names_by_blocking_calls"]
FAR = "federation.Federation."
FOLLOW = "the HTTP answers that -follow reads"
ENROLLMENT = "AutoEncrypt.Sign and AutoConfig.InitialConfiguration"
NO_WIRE = "nothing passes between Consul and an agent of ours"

# By the name of the case without its class: (the cases that hold its wire, what is not recorded).
HELD = {
    "config_entries.consul_answers_as_recorded": (["config_entries.Recorded.a_server_answers_as_consul"], ""),
    "config_entries.consul_s_client_gets_the_same_from_our_server": (MESH, "refusals"),
    "config_entries.our_client_gets_the_same_from_consul_s_server": (MESH, "refusals"),
    "config_entries.a_proxy_at_consul_s_client_does_too": (MESH, "ConfigEntry.ResolveServiceConfig"),
    "config_entries.entries_are_replicated_from_and_to_consul": (SECONDARIES, ""),
    "connect.a_certificate_that_is_due_on_arrival_is_not_replaced_at_once": (NO_WIRE, ""),
    "connect.certificates_have_the_configured_names_and_are_renewed_in_time": (NO_WIRE, ""),
    "connect.leaves_and_sidecars_need_the_right_for_their_service": (NO_WIRE, ""),
    "connect.auto_config_brings_key_token_and_certificate_and_keeps_them": ([], ENROLLMENT),
    "connect.auto_config_refuses_the_introductions_of_others": ([], ENROLLMENT),
    "connect.auto_encrypt_brings_a_certificate_before_the_start": (CLIENTS, ENROLLMENT),
    "connect.auto_encrypt_waits_for_a_token_that_may_write_the_node": ([], ENROLLMENT),
    "connect.settings_of_auto_config_are_in_the_banner_and_in_a_rollback": ([], ENROLLMENT),
    "connect.either_is_the_primary_of_the_other": (SECONDARIES, ""),
    "consul_archives.consul_s_state_comes_and_goes_back": (
        ["consul_archives.Archives.consul_s_state_comes_and_is_written_again"], ""),
    "consul_archives.a_state_made_here_works_in_consul": (
        ["consul_archives.Archives.consul_s_state_comes_and_is_written_again"], ""),
    "federation.our_events_are_heard_there": ([FAR + "events_cross_both_ways"], ""),
    "follow_consul.all_names": (STREAMS + [FAR + "names_there_are_resolved"], FOLLOW + "; streams after a restore"),
    "follow_consul.watches_avoid_the_views_that_miss_a_restore": ([], FOLLOW),
    "follow_consul.https_watches_more_services_than_consul_allows_connections": ([], FOLLOW),
    "follow_consul.another_server_takes_the_lead": (STREAMS, FOLLOW + "; a change of leader"),
    "follow_consul.streams_use_tls_and_come_back_with_the_server": (CLIENTS, "a restart of the server"),
    "follow_consul.servers_without_streams": (BLOCKING, FOLLOW),
    "follow_consul.a_token_shows_what_it_may_read": (CLIENTS, FOLLOW + "; streams that end with a change of rights"),
    "tls_cluster.consul_as_client_as_server_and_as_another_datacenter": (CLIENTS + SECONDARIES, "Go's TLS handshake"),
    "tokens.the_servers_judge_events_and_the_keyring": (CLIENTS, "Internal.KeyringOperation"),
    "tokens.with_acls_off_a_registration_is_synced_with_its_token": (CLIENTS, "a client without ACLs"),
    "tokens.with_acls_off_dns_uses_the_agents_token": (CLIENTS, "a client without ACLs"),
    "tokens.consul_is_the_primary": (CLIENTS + SECONDARIES, ""),
    "tokens.lictor_is_the_primary": (CLIENTS + SECONDARIES, ""),
    "with_consul.everybody_reaches_the_other_datacenter": (
        CLIENTS + [FAR + "keys_are_written_there_with_the_token", FAR + "queries_fail_over_both_ways"],
        "Internal.KeyringOperation"),
    "with_consul.blocking_reads_follow_the_other_datacenter": (BLOCKING + CLIENTS, "subscriptions to another datacenter"),
    "with_consul.the_mesh_spans_both_datacenters": (MESH + SECONDARIES, ""),
    "with_consul.reads_by_way_of_us_are_consul_s_own": (CLIENTS + [FAR + "operators_see_and_change_the_servers_there"], ""),
    "with_consul.snapshots_of_consul_are_saved_and_restored": (CLIENTS, ""),
    "with_consul.our_client_operates_their_servers": (CLIENTS, ""),
    "with_consul.their_client_operates_our_servers": (CLIENTS, "a transfer of leadership that succeeds"),
    "with_consul.our_clients_peer_two_clusters_of_consul": (CLIENTS, "peerings that exist, and their imports"),
    # These put the questions of grpc.Services to Consul, to show that the expectations are right.
    **{f"grpc.{name}": (NO_WIRE, "") for name in (
        "the_ports_are_announced", "dns_is_answered_on_every_listener", "the_limits_of_dns_hold_but_not_on_a_unix_socket",
        "bad_requests_get_their_status", "servers_are_watched_while_the_token_lasts", "roots_are_watched_and_leaves_signed",
        "a_login_gives_a_token_until_the_logout", "the_server_port_serves_operators_and_no_peerings")},
}


def sources():
    for path in glob.glob(os.path.join(os.path.dirname(os.path.abspath(__file__)), "test_*.py")):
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
