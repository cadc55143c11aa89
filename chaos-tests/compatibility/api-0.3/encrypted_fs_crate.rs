//! `banyan_encrypted_fs` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    encrypted_fs::DataKey::generate() -> std::io::Result<encrypted_fs::DataKey>;
    encrypted_fs::DataKey::id(&encrypted_fs::DataKey) -> encrypted_fs::KeyId;
    encrypted_fs::DataKey::new(&[u8; 32]) -> encrypted_fs::DataKey;
    encrypted_fs::DataKey::secret(&encrypted_fs::DataKey) -> &[u8; 32];
    encrypted_fs::File::read_ahead(&encrypted_fs::File, u64, i64) -> ();
    encrypted_fs::File::read_at(&encrypted_fs::File, &mut [u8], u64) -> std::io::Result<usize>;
    encrypted_fs::File::size(&encrypted_fs::File) -> std::io::Result<u64>;
    encrypted_fs::File::sync(&encrypted_fs::File) -> std::io::Result<()>;
    encrypted_fs::File::write_back(&encrypted_fs::File, u64, u64) -> std::io::Result<()>;
    encrypted_fs::FileSystem::append(&encrypted_fs::FileSystem, &std::path::Path, u64, &[u8]) ->
    std::io::Result<encrypted_fs::File>; encrypted_fs::FileSystem::env(&encrypted_fs::FileSystem) ->
    Result<_, _>; encrypted_fs::FileSystem::is_encrypted(&encrypted_fs::FileSystem) -> bool;
    encrypted_fs::FileSystem::open(&encrypted_fs::FileSystem, &std::path::Path) ->
    std::io::Result<encrypted_fs::File>; encrypted_fs::FileSystem::remove_scratch(&std::path::Path)
    -> std::io::Result<()>; encrypted_fs::FileSystem::rewrite(&encrypted_fs::FileSystem,
    &[std::path::PathBuf], &std::path::Path, _) -> std::io::Result<()>;
    encrypted_fs::format_of(&std::path::Path) -> std::io::Result<encrypted_fs::Format>;
    encrypted_fs::freeze_names() -> Option<std::sync::RwLockWriteGuard<'_, ()>>;
    encrypted_fs::lock_names() -> std::sync::RwLockReadGuard<'_, ()>;
}

closed_enums! {
    encrypted_fs::Format { Empty, Plain, Encrypted { 0: encrypted_fs::KeyId }, Damaged }
}

implements! {
    [Clone + Copy + Debug + Display + Eq + Ord + PartialEq + Send + Sync] encrypted_fs::KeyId;
    [Clone + Copy + Debug + Eq + Ord + PartialEq + Send + Sync] encrypted_fs::Format; [Clone + Debug
    + Default + Send + Sync] encrypted_fs::FileSystem; [Clone + Send + Sync] encrypted_fs::DataKey;
    [Send + Sync] encrypted_fs::File;
}

items! {
    encrypted_fs::HEADER_BYTES: usize;
}

paths! {
    encrypted_fs { DataKey, File, FileSystem, Format, HEADER_BYTES, Inode, KeyId, format_of,
    freeze_names, lock_names } encrypted_fs::tables { RecordCheck, is_sound, stamp }
}
