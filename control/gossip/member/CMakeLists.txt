lictor_shell(ct_member
  SOURCES
    admission.c
    keyring_file.c
    keyring_store.c
    member_admit.c
    member_datacenters.c
    member_event.c
    member_group.c
    member_ids.c
    member_join.c
    member_keys.c
    member_leave.c
    member_snapshot.c
    member_tags.c
    members.c
    snapshot_file.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::GNUTLS PkgConfig::URCU)
