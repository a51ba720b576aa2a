# The rewrite of the append-only file on a model disk, with a kill and a full disk at each effect.
# SKEIN_SIM_SEEDS=n and SKEIN_SIM_FIRST_SEED=n make a longer run of it.
file(GLOB rewrite_sources CONFIGURE_DEPENDS *.cc)
skein_test(sim_rewrite AREA persistence SOURCES ${rewrite_sources} LIBS skein_append_only TIMEOUT 1500)
