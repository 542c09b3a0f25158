using System.Runtime.CompilerServices;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class StoredFileTests
{
    private readonly StateMachine _machine = NewMachine();

    [Fact]
    public void File_Written_HasItsValueLengthAndRevision()
    {
        _machine.Apply(Set("/a", "first"), Set("/b", ""));

        Assert.Equal((new Revision(1), "first"), (_machine.Current.Get("/a").Revision, _machine.Current.Get("/a").Value.Text()));
        Assert.Equal((new Revision(1), 5), (_machine.Current.Stat("/a").Revision, _machine.Current.Stat("/a").Length));
        Assert.Equal((new Revision(2), 0), (_machine.Current.Stat("/b").Revision, _machine.Current.Get("/b").Value.Length));
    }

    [Fact]
    public void Events_OfFilesAndWhatTheyReplaced_HaveThePathsAsWritten()
    {
        _machine.Apply(Set("/a/b", "1"), Set("/a/b", "2"), Delete("/a/b/c"), Delete("/a/b"), Set("/a", "3"));

        Assert.Equal(
            ["/a/b 1", "/a/b 2", "/a/b/c ", "/a/b ", "/a 3"],
            _machine.History.Read(new(1), 10).Events.Select(change => $"{change.Path} {change.Value.Text()}"));
        Assert.Equal("2", _machine.History.Read(new(4), 1).Events[0].Previous!.Value.Text());
        Assert.True(_machine.History.TryGetView(new(2), out var view));
        Assert.Equal("2", view.Get("/a/b").Value.Text());
    }

    [Fact]
    public void Batch_Applied_IsNotRetainedByAnyFile()
    {
        var batch = ApplyAndRefer(Set("/a", "first"), Set("/b", "second"));

        GC.Collect();

        Assert.False(batch.IsAlive, "a stored file retains the whole batch that wrote it");
        Assert.Equal("first second", $"{_machine.Current.Get("/a").Value.Text()} {_machine.Current.Get("/b").Value.Text()}");
        GC.KeepAlive(_machine);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference ApplyAndRefer(params Command[] commands)
    {
        var batch = Batch(commands);
        _machine.Apply(_machine.Applied.Next, batch);
        return new WeakReference(batch);
    }
}
