//! What the server enforces about card images, whatever the client does.

use banyan_issuance::images::{capture, generated};
use banyan_issuance::requests::{accepted, command, step};
use banyan_wire::errors::{self, Code};
use banyan_wire::internal_v1::StoredAccess;
use banyan_wire::v1::cards_client::CardsClient;
use banyan_wire::v1::{self, CardGround, CardStep};
use prost::Message as _;

use super::cluster::TestCluster;
use super::many::accepted_pins;
use super::people::{self, HA_NOI, NGHE_AN};

fn code<T>(result: Result<T, tonic::Status>) -> Option<Code> {
    errors::from_status(&result.err()?)?.known_code()
}

/// The configuration of an image store, and its two sites.
pub(crate) fn image_store() -> (String, [tempfile::TempDir; 2]) {
    let [one, two] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let key = one.path().join("key");
    std::fs::write(&key, "5a".repeat(32)).unwrap();
    let config = format!(
        "[images]\nkey_file = {key:?}\nsites.central.dir = {:?}\nsites.recovery.dir = {:?}\n",
        one.path(),
        two.path()
    );
    (config, [one, two])
}

#[test]
fn images_are_validated_stored_before_their_capture_logged_and_collected() {
    let (config, [one, two]) = image_store();
    let cluster = TestCluster::start_unformed(3, &config).formed();
    let follower = (cluster.leader() + 1) % 3;
    cluster.run(async {
        let mut registry = cluster.centre(follower).await;
        let mut cards = CardsClient::new(cluster.channel(follower, cluster.pki.centre()).await);
        let stranger = cluster.pki.registrar("registrar@nghe-an", NGHE_AN);
        let mut stranger = CardsClient::new(cluster.channel(follower, stranger).await);
        let pin = accepted_pins(&mut registry, 1, [people::birth(1, HA_NOI)])
            .await
            .remove(0);
        let mut submit = async |key, step| {
            let response = registry
                .submit(people::submission(key, command("C06", "1", step)))
                .await?;
            Ok(accepted(response.into_inner().outcome.unwrap()).unwrap())
        };
        let apply = v1::CardCommand {
            ground: CardGround::FirstIssue.into(),
            ..step(&pin, CardStep::Apply)
        };
        let card = submit(10, apply).await.unwrap().card;

        // A photo of 7 MB, most of it a video after the image, as phones write.
        let mut images = generated(1);
        let portrait = images[13].content.clone();
        images[13].content = [&portrait[..], &vec![7; 7_000_000]].concat().into();
        let put = |images: &[_]| v1::PutCardImagesRequest {
            card,
            round: 1,
            images: images.to_vec(),
        };
        let mut truncated = images.clone();
        truncated[13].content.truncate(2_000);
        assert_eq!(
            code(cards.put_card_images(put(&truncated)).await),
            Some(Code::InvalidFields)
        );
        assert_eq!(
            code(stranger.put_card_images(put(&images[..1])).await),
            Some(Code::NotAuthorised)
        );
        let capture = v1::CardCommand {
            card,
            capture: Some(capture(1, &images)),
            ..step(&pin, CardStep::Capture)
        };
        cards.put_card_images(put(&images[1..])).await.unwrap();
        assert_eq!(
            code(submit(11, capture.clone()).await),
            Some(Code::ImageNotStored)
        );
        cards
            .put_card_images(put(&[images[0].clone(), generated(2).remove(0)]))
            .await
            .unwrap();

        let request = v1::CollectCardImagesRequest {
            page: 1,
            ..Default::default()
        };
        assert_eq!(
            code(stranger.collect_card_images(request).await),
            Some(Code::NotAuthorised)
        );
        let mut collector = cards.clone();
        let mut collect = async |verify| {
            let request = v1::CollectCardImagesRequest {
                page: 1,
                verify,
                dry_run: false,
            };
            let response = collector
                .collect_card_images(request)
                .await
                .unwrap()
                .into_inner();
            (response.orphans, response.repaired)
        };
        assert_eq!(collect(false).await, (0, 0), "the round is still open");
        let first = submit(11, capture.clone()).await.unwrap();
        std::fs::remove_dir_all(two.path().join("cards")).unwrap();
        assert_eq!(submit(11, capture).await.unwrap(), first);
        assert_eq!(collect(false).await, (1, 14));
        let mut copies = std::fs::read_dir(one.path().join("cards/0/0")).unwrap();
        std::fs::write(copies.next().unwrap().unwrap().path(), "corrupt").unwrap();
        assert_eq!(collect(true).await, (0, 1));
        assert_eq!(collect(true).await, (0, 0));

        let get = v1::GetCardImagesRequest {
            card,
            purpose: "review".into(),
            ..Default::default()
        };
        assert_eq!(
            code(stranger.get_card_images(get.clone()).await),
            Some(Code::NotAuthorised)
        );
        let stored = cards
            .get_card_images(get)
            .await
            .unwrap()
            .into_inner()
            .images;
        assert_eq!(stored[..13], images[..13]);
        assert!(stored[13].content.len() < 2 * portrait.len());
    });
    let journals = cluster
        .nodes
        .iter()
        .flatten()
        .flat_map(|node| node.stores().journal.read_access(1, 100).unwrap());
    let records = journals.map(|record| StoredAccess::decode(record.bytes).unwrap());
    let records: Vec<_> = records
        .filter(|one| one.outcome.is_empty())
        .map(|one| (one.method, one.purpose, one.person_ids))
        .collect();
    assert_eq!(
        records,
        [("GetCardImages".into(), "review".into(), vec![1])]
    );
}

#[test]
fn a_returned_file_keeps_the_images_that_are_not_replaced() {
    let (config, _sites) = image_store();
    let cluster = TestCluster::start_unformed(3, &config).formed();
    cluster.run(async {
        let mut registry = cluster.centre(0).await;
        let mut cards = CardsClient::new(cluster.channel(0, cluster.pki.centre()).await);
        let pin = accepted_pins(&mut registry, 1, [people::birth(1, HA_NOI)])
            .await
            .remove(0);
        let mut submit = async |key, step| {
            let response = registry
                .submit(people::submission(key, command("C06", "1", step)))
                .await?;
            Ok(accepted(response.into_inner().outcome.unwrap()).unwrap())
        };
        let apply = v1::CardCommand {
            ground: CardGround::FirstIssue.into(),
            ..step(&pin, CardStep::Apply)
        };
        let card = submit(10, apply).await.unwrap().card;
        let put = |round, images: &[v1::CardImage]| v1::PutCardImagesRequest {
            card,
            round,
            images: images.to_vec(),
        };
        let captured = |round, images: &[v1::CardImage]| v1::CardCommand {
            card,
            capture: Some(capture(round, images)),
            ..step(&pin, CardStep::Capture)
        };
        let mut images = generated(1);
        cards.put_card_images(put(1, &images)).await.unwrap();
        submit(11, captured(1, &images)).await.unwrap();
        let returned = v1::CardCommand {
            reason: "blurred".into(),
            ..step(&pin, CardStep::Return)
        };
        submit(12, returned).await.unwrap();

        images[13].content = [&images[13].content[..], &[7]].concat().into();
        assert_eq!(
            code(submit(13, captured(2, &images)).await),
            Some(Code::ImageNotStored)
        );
        cards.put_card_images(put(2, &images[13..])).await.unwrap();
        submit(13, captured(2, &images)).await.unwrap();
        let get = v1::GetCardImagesRequest {
            card,
            ..Default::default()
        };
        let stored = cards.get_card_images(get).await.unwrap().into_inner();
        assert_eq!((stored.round, stored.images.len()), (2, 14));
        assert_eq!(stored.images[..13], images[..13]);
    });
}
