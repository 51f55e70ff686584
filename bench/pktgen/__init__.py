"""The modules of scripts/pktgen/run."""
