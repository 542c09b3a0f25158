using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Runtime.Tests.Journal;

public sealed class NodeJournalTests : IDisposable
{
    private readonly ScratchDirectory _scratch = new();
    private readonly DoozerMetrics _metrics = new();

    public void Dispose()
    {
        _metrics.Dispose();
        _scratch.Dispose();
    }

    [Fact]
    public async Task BootstrapAsync_NodeWasFenced_ReportsTheReasonAtEachStart()
    {
        await OpenAsync(async journal =>
        {
            Assert.True(await journal.BootstrapAsync(join: false, default));
            await journal.FenceAsync("it has forgotten its votes");
        });

        await OpenAsync(async journal =>
        {
            var refusal = await Assert.ThrowsAsync<JournalException>(() => journal.BootstrapAsync(join: false, default));
            Assert.Equal("it has forgotten its votes", refusal.Message);
        });
    }

    private async Task OpenAsync(Func<NodeJournal, Task> use)
    {
        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = _scratch.Path });
        await using var journal = new NodeJournal(identity, new NodeFault(() => { }), _metrics, NullLoggerFactory.Instance);
        await use(journal);
    }
}
