//! The random choices of a walk.

/// Knuth's linear congruential generator for MMIX.
pub struct Draws {
    state: u64,
}

impl Draws {
    pub fn new(seed: u64) -> Self {
        Draws { state: seed }
    }

    /// A random index.
    pub fn below(&mut self, size: usize) -> usize {
        if size == 0 {
            crate::fail("a plan draws from an empty list");
        }
        self.state = self.state.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        (self.state >> 33) as usize % size
    }

    /// A percentage of 0 draws nothing.
    pub fn chance(&mut self, percentage: usize) -> bool {
        percentage > 0 && self.below(100) < percentage
    }

    /// An index, drawn by these weights.
    pub fn weighted(&mut self, weights: &[usize]) -> usize {
        let mut rest = self.below(weights.iter().sum());
        let mut index = 0;
        while rest >= weights[index] {
            rest -= weights[index];
            index += 1;
        }
        index
    }
}
