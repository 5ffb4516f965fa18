"""What identifies a stored search, independently of the engine that writes its files."""
