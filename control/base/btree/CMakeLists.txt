lictor_core(ct_btree SOURCES btree.c btree_build.c btree_freeze.c btree_largest.c btree_shape.c btree_strip.c)
