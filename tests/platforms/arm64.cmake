# What tests/platforms/arm64 gives to ctest: the build's own tests, and the smoke tests, which start
# the program through the emulator.
subdirs(/lictor/build)

add_test(arm64_dns /lictor/tests/e2e/run dns/test_dns.py)
add_test(arm64_cluster /lictor/tests/e2e/run cluster/test_cluster.py
  ThreeServers.test_begin_write_anywhere_read_everywhere ThreeServers.test_leader_dies_and_comes_back)
set_tests_properties(arm64_dns arm64_cluster PROPERTIES TIMEOUT 360)
