//! Work queues: counts agree with lists, and paging survives changes to the queue.

use banyan_wire::v1::command::Kind;
use banyan_wire::v1::{AllotPin, ListWorkRequest, SubmitBatchRequest, WorkQueue};

use super::cluster::TestCluster;
use super::people::{self, HA_NOI, NGHE_AN};

#[test]
fn a_long_queue_lists_each_item_of_the_area_once_while_it_is_worked_off() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let form = |number: u64| {
            let mut form = people::register(number, [NGHE_AN, HA_NOI][number as usize % 2]);
            if let Some(Kind::RegisterPerson(it)) = &mut form.kind {
                it.pin_later = true;
            }
            people::submission(number, form)
        };
        let batch = SubmitBatchRequest {
            submissions: (1..=260).map(form).collect(),
            ..Default::default()
        };
        centre.submit_batch(batch).await.unwrap();
        let registrar = cluster.pki.registrar("registrar@nghe-an", NGHE_AN);
        let mut office = cluster.registry(0, registrar).await;
        let of = |queue: WorkQueue| ListWorkRequest {
            queue: queue.into(),
            count: vec![queue.into()],
            ..Default::default()
        };

        let (mut request, mut listed) = (of(WorkQueue::Pins), Vec::new());
        for done in 0..6 {
            let page = office
                .list_work(request.clone())
                .await
                .unwrap()
                .into_inner();
            assert_eq!(
                (page.counts[0].items, page.counts[0].at_least),
                (130 - done, false)
            );
            listed.extend(
                page.items
                    .into_iter()
                    .map(|it| it.person.unwrap().person_id),
            );
            request.cursor = page.cursor;
            let person_id = *listed.last().unwrap();
            let mut allot = people::register(300 + done, NGHE_AN);
            allot.kind = Some(Kind::AllotPin(
                AllotPin {
                    person_id,
                    ..Default::default()
                }
                .into(),
            ));
            centre
                .submit(people::submission(300 + done, allot))
                .await
                .unwrap();
        }
        assert_eq!(request.cursor, "");
        assert_eq!(listed, Vec::from_iter((2..=260).step_by(2)));

        for (client, entries) in [(&mut centre, 266), (&mut office, 0)] {
            let page = client.list_work(of(WorkQueue::Recent)).await.unwrap();
            assert_eq!(page.into_inner().counts[0].items, entries);
        }
        for (number, found) in [(250, 1), (251, 0)] {
            let request = ListWorkRequest {
                search: people::name(number).given,
                ..of(WorkQueue::Residents)
            };
            let page = office.list_work(request).await.unwrap().into_inner();
            assert_eq!(page.items.len(), found);
        }
        let elsewhere = ListWorkRequest {
            unit: HA_NOI.into(),
            ..of(WorkQueue::Tasks)
        };
        for refused in [elsewhere, of(WorkQueue::Review)] {
            let status = office.list_work(refused).await.unwrap_err();
            assert_eq!(status.code(), tonic::Code::PermissionDenied);
        }
    });
}
