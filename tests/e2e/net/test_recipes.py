#!/usr/bin/env python3
"""The recipes of scripts/net, which check their own answers. LICTOR_TEST_GUEST=1 adds the slow one."""
import os
import subprocess
import sys
import unittest
from pathlib import Path

from namespaces import DIES_WITH_TEST, need_root_or_skip
from lictor_e2e import TestCase, main, need_programs

ROOT = Path(__file__).resolve().parents[3]
RECIPES = ROOT / "scripts/net"
FREE_HUGE_PAGES = Path("/sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages")
PYPI = ROOT / "build/pypi"
needs_huge_pages = unittest.skipUnless(FREE_HUGE_PAGES.exists() and int(FREE_HUGE_PAGES.read_text()) >= 64,
                                       "needs 64 free huge pages")


class Recipes(TestCase):
    def output_of(self, name, *arguments):
        result = subprocess.run([*DIES_WITH_TEST, RECIPES / name, *arguments], text=True, check=False,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(result.returncode, 0, result.stdout)
        return result.stdout

    @needs_huge_pages
    def test_ovs_with_a_trunk(self):
        need_programs("ovs-vswitchd", "/usr/lib/openvswitch-switch-dpdk/ovs-vswitchd-dpdk")
        self.output_of("ovs-trunk")

    def test_memif_as_for_vpp(self):
        self.output_of("vpp-memif")

    def test_a_pod_without_privileges(self):
        need_programs("/usr/lib/cni/macvlan")
        self.assertRegex(self.output_of("multus", "sockets"), r"(?s)Uid:\s8500.*\nCapEff:\s0+\n")

    @needs_huge_pages
    def test_a_pod_with_a_port_has_two_capabilities_and_huge_pages(self):
        need_programs("/usr/lib/cni/macvlan")
        output = self.output_of("multus")
        self.assertRegex(output, r"CapEff:\s0+3000\n")
        self.assertRegex(output, r"HugetlbPages:\s+131072 kB", "the manifest's limit")

    @unittest.skipUnless((PYPI / "kubernetes_validate").is_dir(), "kubernetes-validate is not installed")
    def test_the_manifests_fit_the_schemas_of_kubernetes(self):
        sys.path.insert(0, str(PYPI))
        import kubernetes_validate
        import yaml
        items = [item for path in RECIPES.glob("kubernetes/*.yaml") for item in yaml.safe_load_all(path.read_text())
                 if item["apiVersion"] == "v1"]
        self.assertEqual(len(items), 4)
        for item in items:
            kubernetes_validate.validate(item, "1.34", strict=True)

    @unittest.skipUnless(os.environ.get("LICTOR_TEST_GUEST"), "takes minutes in qemu: set LICTOR_TEST_GUEST=1")
    def test_a_vf_in_a_guest(self):
        self.output_of("sriov-vf")


if __name__ == "__main__":
    need_root_or_skip()
    main()
