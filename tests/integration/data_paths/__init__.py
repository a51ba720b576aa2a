"""The property test that takes random data through every path on which Skein copies, stores or moves it."""
