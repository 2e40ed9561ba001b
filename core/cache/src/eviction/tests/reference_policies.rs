//! The same policies again, deliberately naive: keys in vectors, oldest first, searched from one
//! end to the other. What they say is easy to check against the papers.

use crate::KeyId;

#[derive(Clone, Copy, Debug)]
pub(super) struct Item {
    id: KeyId,
    key_hash: u64,
    size: u64,
    uses: u8,
}

pub(super) trait NaivePolicy {
    fn insert(&mut self, id: KeyId, key_hash: u64, size: u64);
    fn access(&mut self, id: KeyId);
    fn resize(&mut self, id: KeyId, size: u64);
    fn remove(&mut self, id: KeyId);
    fn victim(&mut self) -> Option<KeyId>;
    fn set_capacity(&mut self, capacity: u64);
}

fn find(items: &[Item], id: KeyId) -> Option<usize> {
    items.iter().position(|item| item.id == id)
}

fn bytes(items: &[Item]) -> u64 {
    items.iter().map(|item| item.size).sum()
}

fn resize(items: &mut [Item], id: KeyId, size: u64) {
    for item in items.iter_mut().filter(|item| item.id == id) {
        item.size = size;
    }
}

fn item(id: KeyId, key_hash: u64, size: u64) -> Item {
    Item {
        id,
        key_hash,
        size,
        uses: 0,
    }
}

#[derive(Default)]
pub(super) struct Lru(Vec<Item>);

impl NaivePolicy for Lru {
    fn insert(&mut self, id: KeyId, key_hash: u64, size: u64) {
        self.0.push(item(id, key_hash, size));
    }
    fn access(&mut self, id: KeyId) {
        if let Some(at) = find(&self.0, id) {
            let used = self.0.remove(at);
            self.0.push(used);
        }
    }
    fn resize(&mut self, id: KeyId, size: u64) {
        resize(&mut self.0, id, size);
    }
    fn remove(&mut self, id: KeyId) {
        self.0.retain(|item| item.id != id);
    }
    fn victim(&mut self) -> Option<KeyId> {
        Some(self.0.first()?.id)
    }
    fn set_capacity(&mut self, _: u64) {}
}

#[derive(Default)]
pub(super) struct S3Fifo {
    capacity: u64,
    small: Vec<Item>,
    main: Vec<Item>,
    ghosts: Vec<Item>,
    evicted: bool,
}

impl S3Fifo {
    pub(super) fn new(capacity: u64) -> S3Fifo {
        S3Fifo {
            capacity,
            ..S3Fifo::default()
        }
    }

    fn all(&mut self) -> impl Iterator<Item = &mut Item> {
        self.small.iter_mut().chain(&mut self.main)
    }

    fn forget_ghosts(&mut self) {
        while bytes(&self.ghosts) > self.capacity / 10 * 9 {
            self.ghosts.remove(0);
        }
    }
}

impl NaivePolicy for S3Fifo {
    fn insert(&mut self, id: KeyId, key_hash: u64, size: u64) {
        let ghosts = self.ghosts.len();
        self.ghosts.retain(|ghost| ghost.key_hash != key_hash);
        let known = self.ghosts.len() < ghosts;
        let small_is_full = bytes(&self.small) >= self.capacity / 10;
        if known || (!self.evicted && small_is_full) {
            self.main.push(item(id, key_hash, size));
        } else {
            self.small.push(item(id, key_hash, size));
        }
    }
    fn access(&mut self, id: KeyId) {
        for item in self.all().filter(|item| item.id == id) {
            item.uses = 3.min(item.uses + 1);
        }
    }
    fn resize(&mut self, id: KeyId, size: u64) {
        resize(&mut self.small, id, size);
        resize(&mut self.main, id, size);
    }
    fn remove(&mut self, id: KeyId) {
        self.small.retain(|item| item.id != id);
        self.main.retain(|item| item.id != id);
    }
    fn victim(&mut self) -> Option<KeyId> {
        self.evicted = true;
        loop {
            let main_bound = self.capacity - self.capacity / 10;
            if bytes(&self.main) > main_bound || self.small.is_empty() {
                let mut first = *self.main.first()?;
                if first.uses == 0 {
                    return Some(first.id);
                }
                first.uses -= 1;
                self.main.remove(0);
                self.main.push(first);
                continue;
            }
            let mut first = self.small[0];
            if first.uses < 2 {
                let known = |ghost: &Item| ghost.key_hash == first.key_hash;
                if !self.ghosts.iter().any(known) && first.size <= self.capacity / 10 * 9 {
                    self.ghosts.push(first);
                }
                self.forget_ghosts();
                return Some(first.id);
            }
            first.uses = 0;
            self.small.remove(0);
            self.main.push(first);
        }
    }
    fn set_capacity(&mut self, capacity: u64) {
        self.capacity = capacity;
        self.forget_ghosts();
    }
}
