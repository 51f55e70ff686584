foreach(name lzw packet keyring broadcast swim_hostile serf_hostile)
  lictor_test(test_gossip_${name} SOURCES test_${name}.c LIBS ct_gossip ct_pack ct_store ct_text ct_pattern ct_bytes)
endforeach()
lictor_test(test_gossip_swim SOURCES test_swim.c sim.c LIBS ct_gossip ct_pack ct_store ct_text ct_pattern ct_bytes)
lictor_test(test_gossip_serf SOURCES test_serf.c LIBS ct_gossip ct_pack ct_store ct_text ct_pattern ct_bytes)

# The simulation of large groups shares what nodes think of each other, in the place of swim_table.c.
find_package(PkgConfig REQUIRED)
pkg_check_modules(GOSSIP_SIM REQUIRED IMPORTED_TARGET zlib gnutls libxxhash)
lictor_test(test_gossip_scale
  SOURCES test_scale.c sim.c shared_table.c $<FILTER:$<TARGET_OBJECTS:ct_gossip>,EXCLUDE,swim_table>
  LIBS ct_pack ct_store ct_text ct_pattern ct_bytes PkgConfig::GOSSIP_SIM m)
