//! An `Any` may hold a type that the descriptors lack. It is declared without fields, so that the rest of a reply can be read.

use std::cell::RefCell;

use prost_reflect::prost_types::{DescriptorProto, FileDescriptorProto};
use prost_reflect::{DescriptorPool, MessageDescriptor};

/// Reply types whose extended descriptors a thread keeps, and unknown types in each.
const KEPT_MAX: usize = 64;

struct Extended {
    original: MessageDescriptor,
    current: MessageDescriptor,
    added: usize,
}

thread_local! {
    static EXTENDED: RefCell<Vec<Extended>> = const { RefCell::new(Vec::new()) };
}

/// The descriptor with the types that were declared for it.
pub(crate) fn resolve(original: &MessageDescriptor) -> MessageDescriptor {
    EXTENDED.with_borrow(|all| {
        all.iter().find(|one| one.original == *original).map_or(original, |one| &one.current).clone()
    })
}

/// Declares the type that an error of the library names. `None` for any other error.
pub(crate) fn declare(original: &MessageDescriptor, error: &str) -> Option<()> {
    let full_name = error.strip_prefix("message '")?.strip_suffix("' not found")?;
    let (package, name) = full_name.rsplit_once('.').unwrap_or(("", full_name));
    let file = match DescriptorPool::global().get_message_by_name(full_name) {
        Some(well_known) => well_known.parent_file_descriptor_proto().clone(),
        None => FileDescriptorProto {
            name: Some(format!("unknown/{full_name}")),
            package: Some(package.to_owned()),
            message_type: vec![DescriptorProto { name: Some(name.to_owned()), ..DescriptorProto::default() }],
            ..FileDescriptorProto::default()
        },
    };
    let mut pool = resolve(original).parent_pool().clone();
    pool.add_file_descriptor_proto(file).ok()?;
    let current = pool.get_message_by_name(original.full_name())?;
    EXTENDED.with_borrow_mut(|all| {
        let added = 1 + all.extract_if(.., |one| one.original == *original).map(|one| one.added).sum::<usize>();
        all.truncate(KEPT_MAX - 1);
        (added <= KEPT_MAX).then(|| all.insert(0, Extended { original: original.clone(), current, added }))
    })
}
