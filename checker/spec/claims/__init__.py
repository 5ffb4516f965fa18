"""What a model claims: its default properties, its voters and views, and the faults it tolerates."""
