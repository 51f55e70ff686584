lictor_test(test_beat SOURCES test_beat.c test_beat_races.c test_wheel.c LIBS dp_beat dp_table Threads::Threads)
