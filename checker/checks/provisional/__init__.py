"""The results that may rest on something that a real run lacks, and the plans that test them."""
