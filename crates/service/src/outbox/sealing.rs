//! Encrypts a page of items to the voters and signs it; verifies and decrypts one on a voter.
//!
//! A voter derives one key from its peer key, and one from the backup key. The second is the same
//! on all voters, so a file outlasts renewed certificates, replaced voters and a restore.

use std::collections::BTreeSet;
use std::time::Duration;

use banyan_domain::NodeId;
use banyan_domain::values::Fault;
use banyan_outbox::Item;
use banyan_wire::confirmation::Signature;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::ExchangeRequest;
use banyan_wire::outbox::file::{MAGIC, decode_items, encode_items};
use banyan_wire::v1::{ErrorDetail, OutboxFilePage, OutboxPageContent, OutboxPageKey};
use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use hpke::aead::ChaCha20Poly1305;
use hpke::kdf::HkdfSha256;
use hpke::kem::X25519HkdfSha256 as X25519;
use hpke::{Deserializable as _, Kem, OpModeR, OpModeS, Serializable as _};
use prost::Message as _;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::rand::{SecureRandom as _, SystemRandom};

use super::vouch::CLAIM_AGE_MAX_MS;
use crate::Service;

const PURPOSE: &str = "banyan outbox file key";

/// A public key.
pub(super) type Reader = Vec<u8>;

/// A verified page.
pub(super) struct Opened {
    pub(super) signer: NodeId,
    pub(super) is_signer_revoked: bool,
    pub(super) items: Vec<Item>,
}

/// The secrets from the peer key and the current backup key, and then from earlier backup keys.
fn secrets(service: &Service) -> Vec<Vec<u8>> {
    let own = service
        .signer
        .iter()
        .filter_map(|it| it.secret_for(PURPOSE));
    let shared = service
        .backups
        .iter()
        .flat_map(|it| it.secrets_for(PURPOSE));
    own.chain(shared).collect()
}

/// The keys to which other nodes should encrypt for this voter.
pub(super) fn own_readers(service: &Service) -> Vec<Reader> {
    let public = |secret: &Vec<u8>| X25519::derive_keypair(secret).1.to_bytes().to_vec();
    secrets(service).iter().take(2).map(public).collect()
}

/// Changes when a page sealed now would have another signer.
pub(super) fn signer_id(service: &Service) -> Option<Vec<u8>> {
    service
        .signer
        .as_ref()?
        .secret_for("banyan outbox file signer")
}

/// Completes `content` with the encrypted items, and signs it.
pub(super) fn seal(
    service: &Service,
    mut content: OutboxPageContent,
    items: Vec<Item>,
    readers: &BTreeSet<Reader>,
) -> Result<OutboxFilePage, ErrorDetail> {
    let plain = encode_items(items.into_iter().map(|it| it.stored).collect());
    let failed = || ErrorDetail::new(Code::NodeFault, "the items could not be encrypted");
    (content.keys, content.items) = encrypt(plain, readers).ok_or_else(failed)?;
    let (signed_ms, content) = (content.exported_ms, content.encode_to_vec());
    let signer = service.signer.as_ref();
    let signature = signer.and_then(|it| it.sign(&[MAGIC, &content].concat(), signed_ms));
    let text = "this node cannot sign, because its peer certificate has expired or is revoked";
    let signature = signature.ok_or_else(|| ErrorDetail::new(Code::NodeFault, text))?;
    Ok(OutboxFilePage {
        content: content.into(),
        signature: signature.bytes.into(),
        chain: signature.chain.into_iter().map(Bytes::from).collect(),
    })
}

pub(super) async fn open(
    service: &Service,
    page: &OutboxFilePage,
    within: Duration,
) -> Result<Opened, ErrorDetail> {
    let refusal = |rule: &'static str| ErrorDetail::invalid_fields(&[Fault::new("page", rule)]);
    let damaged = || refusal("is damaged");
    let content = page.unverified().ok_or_else(damaged)?;
    let signature = Signature {
        bytes: page.signature.to_vec(),
        chain: page.chain.iter().map(|der| der.to_vec()).collect(),
    };
    let signed_ms = content
        .exported_ms
        .max(service.clock.now_ms() - CLAIM_AGE_MAX_MS);
    let message = [MAGIC, &page.content].concat();
    let signer = service.signer.as_ref();
    let Some(signer) = signer.and_then(|it| it.identify(&message, &signature, signed_ms)) else {
        return Err(refusal(
            match content.cluster == service.facts.topology.cluster() {
                true => {
                    "is damaged, or was not signed by a node that this cluster's peer CA certifies"
                }
                false => "is from another cluster",
            },
        ));
    };
    let key = page_key(service, &content.keys, within).await.ok_or_else(|| {
        refusal("is encrypted to keys that no running voter has; start the voters of that time, or add the backup key of that time to the key file")
    })?;
    let plain = decrypt(&content.items, &key).ok_or_else(damaged)?;
    let items = decode_items(&plain).ok_or_else(damaged)?;
    let items: Option<_> = items.into_iter().map(Item::parse).collect();
    Ok(Opened {
        signer: signer.node,
        is_signer_revoked: signer.is_revoked,
        items: items.ok_or_else(damaged)?,
    })
}

/// A key encrypts one page, so the nonce can be zero.
fn cipher(key: &[u8]) -> Option<(LessSafeKey, Nonce)> {
    let key = LessSafeKey::new(UnboundKey::new(&AES_256_GCM, key).ok()?);
    Some((key, Nonce::assume_unique_for_key([0; NONCE_LEN])))
}

fn encrypt(mut text: Vec<u8>, readers: &BTreeSet<Reader>) -> Option<(Vec<OutboxPageKey>, Bytes)> {
    let mut key = [0; 32];
    SystemRandom::new().fill(&mut key).ok()?;
    let (cipher, nonce) = cipher(&key)?;
    cipher
        .seal_in_place_append_tag(nonce, Aad::empty(), &mut text)
        .ok()?;
    let wrap = |reader: &Reader| {
        let public = <X25519 as Kem>::PublicKey::from_bytes(reader).ok()?;
        let seal = hpke::single_shot_seal::<ChaCha20Poly1305, HkdfSha256, X25519>;
        let (encapsulated, ciphertext) = seal(&OpModeS::Base, &public, MAGIC, &key, &[]).ok()?;
        Some(OutboxPageKey {
            reader: reader.clone().into(),
            encapsulated: encapsulated.to_bytes().to_vec().into(),
            ciphertext: ciphertext.into(),
        })
    };
    let keys = Vec::from_iter(readers.iter().filter_map(wrap));
    (!keys.is_empty()).then_some((keys, text.into()))
}

/// The node may not have known this voter, so another one may have to decrypt the key.
async fn page_key(service: &Service, keys: &[OutboxPageKey], within: Duration) -> Option<Vec<u8>> {
    if let Some(key) = service.decrypt_page_key(keys) {
        return Some(key);
    }
    let members = service.consensus.status().members;
    let voters = members
        .values()
        .map(|it| &it.member)
        .filter(|it| it.voter && it.node != service.facts.id);
    let mut replies = FuturesUnordered::from_iter(voters.map(|voter| {
        let request = ExchangeRequest {
            page_keys: keys.to_vec(),
            ..ExchangeRequest::default()
        };
        service.consensus.exchange(voter, request, within)
    }));
    while let Some(reply) = replies.next().await {
        // A voter that does not respond counts as one without the key.
        if let Some(reply) = reply.ok().filter(|it| !it.page_key.is_empty()) {
            return Some(reply.page_key.into());
        }
    }
    None
}

impl Service {
    /// Decrypts a page's key, if it was encrypted to this voter.
    pub(crate) fn decrypt_page_key(&self, keys: &[OutboxPageKey]) -> Option<Vec<u8>> {
        secrets(self)
            .iter()
            .find_map(|secret| decrypt_key(keys, secret))
    }
}

fn decrypt_key(keys: &[OutboxPageKey], secret: &[u8]) -> Option<Vec<u8>> {
    let (private, public) = X25519::derive_keypair(secret);
    let own = keys
        .iter()
        .find(|it| it.reader[..] == public.to_bytes()[..])?;
    let encapsulated = <X25519 as Kem>::EncappedKey::from_bytes(&own.encapsulated).ok()?;
    let open = hpke::single_shot_open::<ChaCha20Poly1305, HkdfSha256, X25519>;
    open(
        &OpModeR::Base,
        &private,
        &encapsulated,
        MAGIC,
        &own.ciphertext,
        &[],
    )
    .ok()
}

fn decrypt(items: &[u8], key: &[u8]) -> Option<Vec<u8>> {
    let ((cipher, nonce), mut text) = (cipher(key)?, items.to_vec());
    Some(
        cipher
            .open_in_place(nonce, Aad::empty(), &mut text)
            .ok()?
            .to_vec(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_reader_and_nobody_else_decrypts_a_page() {
        let secrets = [1, 2, 3].map(|it| vec![it; 32]);
        let public = |secret: &Vec<u8>| X25519::derive_keypair(secret).1.to_bytes().to_vec();
        let readers = secrets[..2].iter().map(public).collect();
        let (keys, items) = encrypt(b"a birth".to_vec(), &readers).unwrap();
        let content = OutboxPageContent {
            keys,
            items,
            ..Default::default()
        };
        assert!(!content.encode_to_vec().windows(5).any(|it| it == b"birth"));
        let read =
            secrets.map(|secret| decrypt(&content.items, &decrypt_key(&content.keys, &secret)?));
        let plain = Some(b"a birth".to_vec());
        assert_eq!(read, [plain.clone(), plain, None]);
        assert!(encrypt(Vec::new(), &BTreeSet::new()).is_none());
    }
}
