lictor_test(test_demux SOURCES test_demux.c test_trickle.c LIBS lictor-control)
lictor_test(test_dial SOURCES test_dial.c LIBS lictor-control)
