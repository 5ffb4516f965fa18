"""Takes the steps of real code, by replaying histories or on live nodes, and confirms them."""
