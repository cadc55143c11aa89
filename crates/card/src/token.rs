//! Signing keys in a PKCS#11 token.

use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use banyan_io::pkcs11::{self, LoginError};
use cryptoki::context::{self, CInitializeArgs, CInitializeFlags};
use cryptoki::error::{Error, RvError};
use cryptoki::mechanism::rsa::{PkcsMgfType, PkcsPssParams};
use cryptoki::mechanism::{Mechanism, MechanismType};
use cryptoki::object::{Attribute, AttributeType, ObjectClass, ObjectHandle};
use cryptoki::session::Session;

use crate::SignerError;
use crate::authority::AuthorityError;
use crate::crypto::{
    CURVES, Curve, Hash, Method, PublicKey, Scheme, Unsupported, balanced, der_signature, random,
};
use crate::tlv::{OID, tlv};

/// Cloned for as long as a session is open, so that no module is restarted under one.
static IN_USE: LazyLock<Mutex<Arc<()>>> = LazyLock::new(Mutex::default);

struct Login {
    session: Session,
    _in_use: Arc<()>,
}

/// The location of a key in a PKCS#11 token.
#[derive(Clone)]
pub struct Pkcs11 {
    /// The vendor's shared library.
    pub module: PathBuf,
    /// The token's label.
    pub token: String,
    pub key_label: String,
    /// The user PIN. PKCS#11 does not check it if this process is already logged in to the token.
    pub pin: String,
}

impl Pkcs11 {
    /// Generates a non-extractable key and passes its public key to `certify`. The key is
    /// destroyed if that fails, so that the call can be repeated.
    pub(crate) fn generate(
        &self,
        algorithm: &str,
        certify: impl FnOnce(&PublicKey) -> Result<(), AuthorityError>,
    ) -> Result<(), AuthorityError> {
        let session = &self.login(true)?.session;
        if !self.find_keys(session)?.is_empty() {
            return Err(SignerError::KeyExists(self.key_label.clone()).into());
        }
        let (mechanism, mut public) = generation(algorithm).map_err(SignerError::from)?;
        // Other tools pair the two objects by this ID.
        let id = Attribute::Id(random::<16>().ok_or(SignerError::Random)?.into());
        public.extend([
            self.label(),
            id.clone(),
            Attribute::Token(true),
            Attribute::Verify(true),
        ]);
        let private = [
            self.label(),
            id,
            Attribute::Token(true),
            Attribute::Private(true),
            Attribute::Sensitive(true),
            Attribute::Extractable(false),
            Attribute::Sign(true),
            Attribute::Decrypt(false),
            Attribute::Unwrap(false),
        ];
        let (public, private) = session
            .generate_key_pair(&mechanism, &public, &private)
            .map_err(SignerError::Token)?;
        read_public(session, public)
            .map_err(AuthorityError::from)
            .and_then(|key| certify(&key))
            .map_err(|error| {
                let [private, public] = [private, public].map(|it| session.destroy_object(it));
                error.after_removing(&self.key_label, private.and(public))
            })
    }

    /// Returns the public key with the same label, or `None` if the private key does not exist.
    pub(crate) fn public_key(&self) -> Result<Option<PublicKey>, SignerError> {
        let session = &self.login(false)?.session;
        if self.find_keys(session)?.is_empty() {
            return Ok(None);
        }
        let found =
            session.find_objects(&[Attribute::Class(ObjectClass::PUBLIC_KEY), self.label()])?;
        read_public(session, only(&found, "public key", &self.key_label)?).map(Some)
    }

    fn login(&self, writable: bool) -> Result<Login, SignerError> {
        let _in_use = Arc::clone(&IN_USE.lock().unwrap_or_else(PoisonError::into_inner));
        let session = pkcs11::login(&self.module, &self.token, &self.pin, writable);
        let login = session.map(|session| Login { session, _in_use });
        login.map_err(|error| match error {
            LoginError::Module(source) => SignerError::Module {
                path: self.module.clone(),
                source,
            },
            LoginError::PinBlocked => SignerError::PinBlocked,
            LoginError::Tokens(found) => SignerError::Label {
                object: "token",
                label: self.token.clone(),
                found,
            },
            LoginError::WrongPin => SignerError::WrongPin,
            LoginError::Token(error) => error.into(),
        })
    }

    /// Some modules notice that a token is back only when they are initialised again.
    fn restart_module(&self) -> Result<(), Error> {
        let mut in_use = IN_USE.lock().unwrap_or_else(PoisonError::into_inner);
        if Arc::get_mut(&mut in_use).is_none() {
            return Ok(());
        }
        let module = context::Pkcs11::new(&self.module)?;
        #[expect(
            clippy::let_underscore_must_use,
            reason = "it fails if the module is not initialised, which the next call repairs"
        )]
        let _ = module.clone().finalize();
        module.initialize(CInitializeArgs::new(CInitializeFlags::OS_LOCKING_OK))
    }

    fn find_keys(&self, session: &Session) -> Result<Vec<ObjectHandle>, SignerError> {
        Ok(session.find_objects(&[Attribute::Class(ObjectClass::PRIVATE_KEY), self.label()])?)
    }

    fn label(&self) -> Attribute {
        Attribute::Label(self.key_label.as_bytes().to_vec())
    }
}

impl fmt::Debug for Pkcs11 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pkcs11")
            .field("token", &self.token)
            .field("key_label", &self.key_label)
            .finish_non_exhaustive()
    }
}

pub(crate) struct TokenKey {
    location: Pkcs11,
    connection: Mutex<Connection>,
}

#[derive(Default)]
struct Connection {
    session: Option<(Login, ObjectHandle)>,
    /// A rejected PIN is never presented again.
    pin_rejected: bool,
    /// The last login found the token absent or failing.
    token_failed: bool,
}

impl TokenKey {
    pub(crate) fn new(location: &Pkcs11) -> Self {
        Self {
            location: location.clone(),
            connection: Mutex::default(),
        }
    }

    /// A token may close an idle session, so a failure is retried once in a new one.
    pub(crate) fn sign(&self, scheme: Scheme, message: &[u8]) -> Result<Vec<u8>, SignerError> {
        let mut connection = self
            .connection
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        if let Some((Login { session, .. }, key)) = &connection.session
            && let Ok(signature) = sign(session, *key, scheme, message)
        {
            return Ok(signature);
        }
        // Closed first, because the token may give the new session the same handle.
        connection.session = None;
        if connection.pin_rejected {
            return Err(SignerError::WrongPin);
        }
        if connection.token_failed {
            #[expect(
                clippy::let_underscore_must_use,
                reason = "the login that follows reports a module that still fails"
            )]
            let _ = self.location.restart_module();
        }
        let opened = self.connect();
        connection.token_failed = opened.as_ref().is_err_and(SignerError::is_transient);
        connection.pin_rejected = matches!(opened, Err(SignerError::WrongPin));
        let (Login { session, .. }, key) = connection.session.insert(opened?);
        sign(session, *key, scheme, message).map_err(|error| match error {
            Error::Pkcs11(RvError::KeyTypeInconsistent, _) => SignerError::KeyMismatch,
            error => error.into(),
        })
    }

    fn connect(&self) -> Result<(Login, ObjectHandle), SignerError> {
        let login = self.location.login(false)?;
        let key = only(
            &self.location.find_keys(&login.session)?,
            "key",
            &self.location.key_label,
        )?;
        Ok((login, key))
    }
}

/// Hashes here, because not every token has mechanisms with built-in hashing.
fn sign(
    session: &Session,
    key: ObjectHandle,
    Scheme { method, hash }: Scheme,
    message: &[u8],
) -> Result<Vec<u8>, Error> {
    let digest = hash.digest(message);
    match method {
        Method::Ecdsa => balanced(|| {
            session
                .sign(&Mechanism::Ecdsa, key, &digest)
                .map(|plain| der_signature(&plain))
        }),
        Method::Pkcs1 => session.sign(&Mechanism::RsaPkcs, key, &hash.digest_info(message)),
        Method::Pss { salt } => {
            let (hash_alg, mgf) = match hash {
                Hash::Sha224 => (MechanismType::SHA224, PkcsMgfType::MGF1_SHA224),
                Hash::Sha256 => (MechanismType::SHA256, PkcsMgfType::MGF1_SHA256),
                Hash::Sha384 => (MechanismType::SHA384, PkcsMgfType::MGF1_SHA384),
                Hash::Sha512 => (MechanismType::SHA512, PkcsMgfType::MGF1_SHA512),
            };
            let parameters = PkcsPssParams {
                hash_alg,
                mgf,
                s_len: u64::from(salt).into(),
            };
            session.sign(&Mechanism::RsaPkcsPss(parameters), key, &digest)
        }
    }
}

/// Returns the mechanism and the public attributes that generate a kind of key.
fn generation(algorithm: &str) -> Result<(Mechanism<'static>, Vec<Attribute>), Unsupported> {
    if let Some(curve) = CURVES.iter().find(|curve| curve.name == algorithm) {
        let parameters = Attribute::EcParams(tlv(OID, &[curve.oid]));
        return Ok((Mechanism::EccKeyPairGen, vec![parameters]));
    }
    let bits: u64 = match algorithm {
        "rsa2048" => 2_048,
        "rsa3072" => 3_072,
        "rsa4096" => 4_096,
        _ => return Err(Unsupported(format!("key algorithm {algorithm:?}"))),
    };
    let attributes = vec![
        Attribute::ModulusBits(bits.into()),
        Attribute::PublicExponent(vec![1, 0, 1]),
    ];
    Ok((Mechanism::RsaPkcsKeyPairGen, attributes))
}

fn read_public(session: &Session, key: ObjectHandle) -> Result<PublicKey, SignerError> {
    use AttributeType::{EcParams, EcPoint, Modulus, PublicExponent};
    match &session.get_attributes(key, &[EcParams, EcPoint, Modulus, PublicExponent])?[..] {
        [Attribute::EcParams(parameters), Attribute::EcPoint(point)] => {
            let curve = Curve::parse(parameters)?;
            // Tokens return the point either bare or wrapped in an OCTET STRING.
            let start = point
                .len()
                .checked_sub(curve.point_bytes())
                .ok_or(Error::InvalidValue)?;
            Ok(PublicKey::Ec(curve, point[start..].to_vec()))
        }
        [Attribute::Modulus(n), Attribute::PublicExponent(e)] => Ok(PublicKey::rsa(n, e)?),
        _ => Err(Unsupported("key in the token, which is neither RSA nor ECDSA".into()).into()),
    }
}

fn only<T: Copy>(matches: &[T], object: &'static str, label: &str) -> Result<T, SignerError> {
    match matches {
        [one] => Ok(*one),
        _ => Err(SignerError::Label {
            object,
            label: label.into(),
            found: matches.len(),
        }),
    }
}
